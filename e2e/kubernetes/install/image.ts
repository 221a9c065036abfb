/** Builds the images with `npm run image`, and runs their programs as a container would. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { beforeAll, expect } from "vitest";
import { textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { mountPath, relativePath } from "../../../operator/objects/mounts.ts";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { type Image, images, mainImage } from "../../../tools/image/config.ts";
import { runContainer, type UnpackedImage, unpackImage } from "./minimal-container-runtime.ts";

const root = join(import.meta.dirname, "../../..");

export function defineImageScenarios(): void {
  let directory: string;
  let first: ReturnType<typeof parseBuildOutput>;
  const unpacked = new Map<Image, UnpackedImage>();
  beforeAll(async () => {
    const terminal = { directory: root, env: process.env };
    first = parseBuildOutput(await runDocCommands("operations/install.md#the-image", terminal));
    directory = mkdtempSync(join(tmpdir(), "swarm-image-"));
    for (const [index, image] of images.entries())
      unpacked.set(image, unpackImage(first[index]!.archive, join(directory, image.name)));
    return () => rmSync(directory, { recursive: true });
  });
  scenario("two builds give the same bytes", async () => {
    const second = await buildImages(join(directory, "b"), 0o077);
    for (const [index, { archive }] of first.entries())
      assert(readFileSync(archive).equals(readFileSync(second[index]!.archive)), `${archive} differs`);
    return first.map(({ digest, sizes }) => `${digest}, ${sizes}`).join("; ");
  });
  for (const image of images) {
    scenario(`${image.name}: everything in it is listed, with its licence`, async () =>
      testLicences(image, unpacked.get(image)!),
    );
    scenario(`${image.name}: its programs run from its files alone, read-only and unprivileged`, () =>
      testPrograms(image, unpacked.get(image)!),
    );
    scenario(`${image.name}: its native modules load`, () => testNativeModules(unpacked.get(image)!));
  }
  scenario("a validator makes its keys in its volume and ends on SIGTERM", () =>
    testKeyGeneration(unpacked.get(mainImage)!, directory),
  );
  scenario("runs under an arbitrary UID, as on OpenShift", async () => {
    const main = unpacked.get(mainImage)!;
    const chosen = { ...main, config: { ...main.config, User: "1000650000:0" } };
    const home = await runToCompletion(chosen, ["--print", "os.homedir()"]);
    assert(home.code === 0 && home.text === "/\n", home.text);
    const workDirectory = join(directory, "chosen");
    mkdirSync(workDirectory);
    return testKeyGeneration(chosen, workDirectory);
  });
}

export function testLicences(image: Image, unpacked: UnpackedImage): string {
  const { components } = JSON.parse(readFileSync(join(unpacked.root, `app/${image.name}.cdx.json`), "utf8"));
  const terms = new Set(readFileSync(join(unpacked.root, "app/LICENSES.txt"), "utf8").split("\n"));
  const names: readonly string[] = components.map(
    ({ name, version }: { readonly name: string; readonly version?: string }) => [name, version ?? []].flat().join(" "),
  );
  const without = names.filter((name) => !terms.has(name));
  assert(names.length > 100 && without.length === 0, `of ${names.length} without a licence: ${without.join(", ")}`);
  return `${names.length} components`;
}

/** An option in the help of each program that people start. */
const knownOptions: Readonly<Record<string, string>> = {
  operator: "--image",
  validator: "--config",
  checkpoint: "verify",
  archiver: "--config",
  gateway: "--config",
  exporter: "--config",
  netting: "--config",
  chaincode: "--genesis",
};

/** Starts the image's own programs. It must not have the other image's programs. */
export async function testPrograms(image: Image, unpacked: UnpackedImage): Promise<string> {
  const files = readdirSync(join(unpacked.root, "app"));
  for (const [program, option] of Object.entries(knownOptions)) {
    const isOwn = image.programs.includes(program);
    expect(files.includes(`${program}.mjs`), program).toBe(isOwn);
    if (isOwn) expect((await runToCompletion(unpacked, [`/app/${program}.mjs`, "--help"])).text).toContain(option);
  }
  return image.programs.join(", ");
}

export async function testNativeModules(unpacked: UnpackedImage): Promise<string> {
  const addons = readdirSync(join(unpacked.root, "app")).filter((name) => name.endsWith(".node"));
  const script = addons.map((name) => `require("/app/${name}");`).join("");
  expect(await runToCompletion(unpacked, ["--eval", script])).toEqual({ code: 0, text: "" });
  return addons.join(", ");
}

/** Uses an unusual umask and directory, which must not change the result. */
async function buildImages(out: string, umask: number) {
  mkdirSync(out);
  const script = `umask ${umask.toString(8)}; exec "$0" "$@"`;
  const command = ["-c", script, process.execPath, join(root, "tools/image/main.ts"), out];
  return parseBuildOutput((await promisify(execFile)("sh", command)).stdout);
}

function parseBuildOutput(output: string) {
  const found = [...output.matchAll(/^(.*\.oci\.tar)\n(.*)\n(.*)/gm)];
  return found.map(([, archive = "", digest = "", sizes = ""]) => ({ archive, digest, sizes }));
}

async function runToCompletion(unpacked: UnpackedImage, args: readonly string[]) {
  const child = runContainer(unpacked, args);
  let text = "";
  for (const stream of [child.stdout, child.stderr]) stream?.on("data", (chunk) => (text += chunk));
  const [code] = await once(child, "close");
  return { text, code };
}

export async function testKeyGeneration(unpacked: UnpackedImage, directory: string): Promise<string> {
  const mounts = { [mountPath("data")]: join(directory, "data"), [mountPath("config")]: join(directory, "config") };
  for (const made of Object.values(mounts)) mkdirSync(made);
  const [uid = 0, gid = 0] = unpacked.config.User.split(":").map(Number);
  chownSync(join(directory, "data"), uid, gid);
  const config = {
    seat: "eu-west-0",
    dataDir: relativePath("data"),
    p2p: { listen: ["/ip4/0.0.0.0/tcp/0"] },
    peers: [],
    rpc: { host: "127.0.0.1", port: 0 },
    metrics: { host: "0.0.0.0", port: 0 },
  };
  writeFileSync(join(directory, "config/config.json"), JSON.stringify(config));
  const started = performance.now();
  const child = runContainer(
    unpacked,
    ["/app/validator.mjs", "--config", `${mountPath("config")}/config.json`],
    mounts,
  );
  const closed = once(child, "close");
  child.stderr?.pipe(process.stderr);
  if (!child.stdout) throw new Error("no output");
  let key = "";
  let took = 0;
  for await (const text of createInterface(child.stdout)) {
    const line: unknown = JSON.parse(text);
    if (textAt(line, "event") !== "waiting-for-genesis") continue;
    key = textAt(line, "blsKey");
    took = performance.now() - started;
    child.kill("SIGTERM");
  }
  const [code] = await closed;
  assert(key !== "" && code === 0, `key ${key}, exit ${code}`);
  const owner = statSync(join(directory, "data", "identity")).uid;
  assert(owner === uid, `the keys are of user ${owner}`);
  return `key ${key.slice(0, 12)}… after ${took.toFixed(0)} ms, exit code 0`;
}
