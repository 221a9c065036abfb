import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import packageJson from "../../package.json" with { type: "json" };
import known from "./node.json" with { type: "json" };
import { verifyNodeBinary } from "./node-and-shared-libraries.ts";

test("the Dockerfile builds on the same major version of Node, pinned by one digest", () => {
  const bases = readFileSync(new URL("../../Dockerfile", import.meta.url), "utf8").match(/ node:\S+/g);
  expect([...new Set(bases)]).toEqual([expect.stringMatching(`^ node:${known.version.split(".")[0]}\\..*@sha256:`)]);
});

test("an image has the Node that the repository names, to the byte", () => {
  expect(known.version).toBe(packageJson.dependencies.node);
  const program = readFileSync(process.execPath);
  expect(verifyNodeBinary(program) === program).toBe(true);
  program.writeUInt8(program.readUInt8(program.length >> 1) ^ 1, program.length >> 1);
  expect(() => verifyNodeBinary(program)).toThrow("tools/image/node.json");
});
