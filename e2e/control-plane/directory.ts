/** Temporary directories whose names contain their process, so that those of killed processes can be removed. */
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { identifyProcess, isAlive } from "../../devnet/process-identity.ts";

const prefix = "swarm-control-plane-";
let made = 0;

/** Creates a directory that only its owner can read; first removes those of processes that are gone. */
export function makeDirectory(): string {
  for (const name of readdirSync(tmpdir()))
    if (name.startsWith(prefix) && isAbandoned(name.slice(prefix.length, name.lastIndexOf("-"))))
      rmSync(join(tmpdir(), name), { recursive: true, force: true });
  const directory = join(tmpdir(), `${prefix}${ownMark()}-${made++}`);
  mkdirSync(directory, { mode: 0o700 });
  return directory;
}

/** A mark that identifies this process for ever, for files that outlive it. */
export function ownMark(): string {
  return `${process.pid}-${Buffer.from(identifyProcess(process.pid)?.started ?? "").toString("hex")}`;
}

/** Whether the process that made this mark is gone. */
export function isAbandoned(mark: string): boolean {
  const [, pid, started] = /^(\d+)-([0-9a-f]*)$/.exec(mark) ?? [];
  if (pid === undefined || started === undefined) return false;
  return !isAlive({ pid: Number(pid), started: Buffer.from(started, "hex").toString() });
}
