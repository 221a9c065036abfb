/** A second real object store for tests: SeaweedFS, whose S3 gateway has versions and Object Lock of its own. */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { type ObjectStoreServer, startStoreProcess } from "../../../testkit/servers/s3.ts";

/** Release 4.53. The sum is that of its sources, whose own go.mod pins everything else. */
const source = "github.com/seaweedfs/seaweedfs@v0.0.0-20261109003541-7506e5f91cd6";
const sum = "h1:LOYZFToHq9F7pSR6lkPGfkM8RmHlVFrzndKdhmNZjrU=";
const weed = join(import.meta.dirname, "../../../.cache/seaweedfs-4.53/weed");

/** Listens on eight ports of the loopback address, of which the first is for S3; all data is below the directory. */
export async function startSeaweedfs(
  directory: string,
  port: number,
  progress: (line: string) => void,
): Promise<ObjectStoreServer> {
  await buildSeaweedfs(progress);
  mkdirSync(directory, { recursive: true });
  const credentials = { accessKeyId: "backup", secretAccessKey: randomBytes(24).toString("hex") };
  const withoutList = { accessKeyId: "blind", secretAccessKey: randomBytes(24).toString("hex") };
  const identity = ({ accessKeyId, secretAccessKey }: typeof credentials, ...actions: string[]) => ({
    name: accessKeyId,
    credentials: [{ accessKey: accessKeyId, secretKey: secretAccessKey }],
    actions,
  });
  const identities = [identity(credentials, "Admin"), identity(withoutList, "Read", "Write")];
  const config = join(directory, "s3.json");
  writeFileSync(config, JSON.stringify({ identities }));
  const ports = ["s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc"];
  const listening = [...ports, "filer.port", "filer.port.grpc"].map((name, i) => `-${name}=${port + i}`);
  // Each bucket takes seven volumes.
  const others = [
    "-volume.max=200",
    "-s3.port.iceberg=0",
    "-s3.port.lance=0",
    "-master.telemetry=false",
    "-master.volumeSizeLimitMB=64",
  ];
  const args = ["server", `-dir=${directory}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", `-s3.config=${config}`];
  const server = await startStoreProcess({
    directory,
    program: weed,
    args: [...args, ...listening, ...others],
    port,
    credentials,
  });
  return { ...server, withoutList };
}

async function buildSeaweedfs(progress: (line: string) => void): Promise<void> {
  if (existsSync(weed)) return;
  progress("building SeaweedFS (some minutes the first time)");
  const env = { ...process.env, CGO_ENABLED: "0", GOGC: "400" };
  const go = async (...args: string[]) => {
    const { code, stdout, stderr } = await runProcess("go", args, { env });
    if (code !== 0) throw new Error(stderr);
    return stdout;
  };
  const { Dir, Sum } = JSON.parse(await go("mod", "download", "-json", source)) as { Dir: string; Sum: string };
  if (Sum !== sum) throw new Error(`${source} has the sum ${Sum}`);
  mkdirSync(dirname(weed), { recursive: true });
  // Without debugging data and inlining the compiler needs a third less time.
  const flags = ["-trimpath", "-gcflags=all=-dwarf=false -l", "-ldflags=-s -w"];
  await go("build", "-C", Dir, ...flags, "-o", `${weed}.new`, "./weed");
  renameSync(`${weed}.new`, weed);
}
