/** Temporary directories named after their owning process, so that those of killed processes can be removed. */
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { identifyProcess, isAlive } from "../../devnet/process-identity.ts";

const prefix = "swarm-control-plane-";
let counter = 0;

/** Creates a directory that only its owner can read; first removes those of processes that are gone. */
export function createTempDirectory(): string {
  for (const name of readdirSync(tmpdir()))
    if (name.startsWith(prefix) && isAbandoned(name.slice(prefix.length, name.lastIndexOf("-"))))
      rmSync(join(tmpdir(), name), { recursive: true, force: true });
  const directory = join(tmpdir(), `${prefix}${currentOwnerTag()}-${counter++}`);
  mkdirSync(directory, { mode: 0o700 });
  return directory;
}

/** A unique tag of this process (pid and start time), for resources that may outlive it. */
export function currentOwnerTag(): string {
  return `${process.pid}-${Buffer.from(identifyProcess(process.pid)?.started ?? "").toString("hex")}`;
}

/** Whether the process that this tag identifies has exited. */
export function isAbandoned(tag: string): boolean {
  const [, pid, started] = /^(\d+)-([0-9a-f]*)$/.exec(tag) ?? [];
  if (pid === undefined || started === undefined) return false;
  return !isAlive({ pid: Number(pid), started: Buffer.from(started, "hex").toString() });
}
