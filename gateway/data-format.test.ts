import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pino } from "pino";
import { expect, test } from "vitest";
import { parseConfig } from "../lib/service/config.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { openGateway } from "./gateway.ts";
import { gatewayProgram } from "./runtime/config.ts";

test.each([
  ["format 1", "1\n"],
  ["an unknown format", "two"],
])("a data directory of %s is refused and left untouched", async (found, content) => {
  const dataDir = temporaryFolder();
  await mkdir(join(dataDir, "intake"));
  await writeFile(join(dataDir, "format"), content);
  const parsed = parseConfig(gatewayProgram, {
    listen: { port: 8443 },
    validators: [{ seat: "a", url: "http://127.0.0.1:1" }],
    institutions: [{ bic: "QSWADEFF", keyFile: "key" }],
    dataDir,
  });
  await expect(openGateway(parsed, pino({ level: "silent" }))).rejects.toMatchObject({
    exit: { code: 8 },
    message: expect.stringContaining(`${dataDir} has data of ${found}, and this release reads only format 8`),
  });
  expect((await readdir(dataDir, { recursive: true })).sort()).toEqual(["format", "intake"]);
  expect(await readFile(join(dataDir, "format"), "utf8")).toBe(content);
});
