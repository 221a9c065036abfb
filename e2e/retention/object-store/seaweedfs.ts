/** A second real object store for tests: SeaweedFS, whose S3 gateway has versions and Object Lock of its own. */
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";
import { type ObjectStoreServer, startStoreProcess } from "../../../testkit/servers/s3.ts";

/** Listens on eight ports of the loopback address, of which the first is for S3; all data is below the directory. */
export async function startSeaweedfs(directory: string, port: number): Promise<ObjectStoreServer> {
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
  const others = ["-volume.max=200", "-s3.port.iceberg=0", "-master.telemetry=false", "-master.volumeSizeLimitMB=64"];
  const args = ["server", `-dir=${directory}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", `-s3.config=${config}`];
  const server = await startStoreProcess({
    directory,
    program: install("seaweedfs"),
    args: [...args, ...listening, ...others],
    port,
    credentials,
  });
  return { ...server, withoutList };
}
