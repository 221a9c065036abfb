/** Hybrid signatures pass between this project and an implementation on Bouncy Castle. Needs Maven and a JDK. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { hybridSigner, verifySignature } from "../../../lib/keys/hybrid.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";

const directory = useLogDirectory("bouncy-castle-");
const [seed, secondSeed, digest] = [randomBytes(32), randomBytes(32), randomBytes(32)];
const { publicKey, sign } = hybridSigner(seed, secondSeed);

async function run(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runProcess(program, args, { cwd: directory });
  expect(code, `${program}: ${stdout}${stderr}`).toBe(0);
  return stdout;
}

const java = (command: string, ...args: Uint8Array[]) =>
  run("java", "-cp", `.:${install("bouncy-castle")}`, "Hybrid", command, ...args.map(toHex));
const damaged = (signature: Uint8Array) => signature.with(3_000, signature[3_000]! ^ 1);

beforeAll(async () => {
  await run("javac", "-cp", install("bouncy-castle"), "-d", ".", join(import.meta.dirname, "Hybrid.java"));
});

scenario("Bouncy Castle verifies our signatures", async () => {
  expect(await java("verify", publicKey, digest, sign(digest))).toBe("true");
  expect(await java("verify", publicKey, digest, damaged(sign(digest)))).toBe("false");
});

scenario("we verify Bouncy Castle's signatures, and derive the same key from the seeds", async () => {
  const [key, signature = ""] = (await java("sign", seed, secondSeed, digest)).split(" ");
  expect(key).toBe(toHex(publicKey));
  expect(verifySignature(publicKey, digest, Buffer.from(signature, "hex"))).toBe(true);
  expect(verifySignature(publicKey, digest, damaged(Buffer.from(signature, "hex")))).toBe(false);
});
