/**
 * Runs the image like a container runtime, with only util-linux and root: a read-only root with only the image's files,
 * its user, its command, no new privileges.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { extractSync } from "tar";

interface Descriptor {
  readonly digest: string;
}

export interface UnpackedImage {
  /** Directory with the files of all layers. */
  readonly root: string;
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Entrypoint: readonly string[];
  };
}

/** Unpacks an OCI archive into an empty directory and verifies each digest, beginning at its index. */
export function unpackImage(archive: string, directory: string): UnpackedImage {
  const layout = join(directory, "layout");
  const root = join(directory, "root");
  for (const made of [layout, root]) mkdirSync(made, { recursive: true });
  extractSync({ file: archive, cwd: layout });
  const blob = ({ digest }: Descriptor) => {
    const bytes = readFileSync(join(layout, "blobs", digest.replace(":", "/")));
    if (`sha256:${createHash("sha256").update(bytes).digest("hex")}` !== digest)
      throw new Error(`${digest} does not match its blob`);
    return bytes;
  };
  const index = JSON.parse(readFileSync(join(layout, "index.json"), "utf8"));
  const manifest = JSON.parse(blob(index.manifests[0]).toString());
  for (const layer of manifest.layers) extractSync({ input: blob(layer), cwd: root });
  return { root, config: JSON.parse(blob(manifest.config).toString()).config };
}

/** Mounts are in the places where a kubelet makes them; only their content is writable. */
const script = `set -eu
root=$1 user=$2; shift 2
mount --bind "$root" "$root"
while [ "$1" != -- ]; do mkdir -p "$root$2"; mount --bind "$1" "$root$2"; shift 2; done; shift
mount -o remount,bind,ro "$root"
exec setpriv --no-new-privs chroot --userspec="$user" --groups= "$root" "$@"`;

/** `mounts` are directories by their paths in the container. Standard output is piped; SIGTERM reaches the program. */
export function runContainer(
  { root, config }: UnpackedImage,
  args: readonly string[],
  mounts: Readonly<Record<string, string>> = {},
): ChildProcess {
  const [program = "", ...first] = config.Entrypoint;
  const path = config.Env.find((variable) => variable.startsWith("PATH="))?.slice("PATH=".length) ?? "";
  const mountArgs = Object.entries(mounts).flatMap(([inside, outside]) => [outside, inside]);
  const command = [
    "sh",
    "-c",
    script,
    "sh",
    root,
    config.User,
    ...mountArgs,
    "--",
    join(path, program),
    ...first,
    ...args,
  ];
  return spawn("unshare", ["--mount", "--net", "--ipc", "--uts", ...command], {
    env: { ...Object.fromEntries(config.Env.map((each) => each.split("=", 2))), PATH: process.env["PATH"] },
    stdio: ["ignore", "pipe", "pipe"],
  });
}
