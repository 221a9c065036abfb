/** Reads the kernel's statistics of a process from /proc. */
import { readFileSync } from "node:fs";

/** Ticks per second in /proc/PID/stat: USER_HZ is 100 on every Linux that Node supports. */
const ticksPerSecond = 100;

/** User and system time since the process began, seconds. */
export function cpuSeconds(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  // The name in parentheses may contain spaces; utime and stime are the 14th and 15th field.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

export const parentOf = (pid: number): number => parseProcField(readFileSync(`/proc/${pid}/status`, "utf8"), "PPid");

/** Bytes of memory that only this process uses: heap, buffers, stacks. */
export function anonymousBytes(pid: number): number {
  return parseProcField(readFileSync(`/proc/${pid}/status`, "utf8"), "RssAnon") * 1024;
}

/** Bytes of memory that the process has resident, including mapped programs. */
export function residentBytes(pid: number): number {
  return parseProcField(readFileSync(`/proc/${pid}/status`, "utf8"), "VmRSS") * 1024;
}

/** The most memory that the process has had resident, including mapped programs, bytes. */
export function peakResidentBytes(pid: number): number {
  return parseProcField(readFileSync(`/proc/${pid}/status`, "utf8"), "VmHWM") * 1024;
}

/** Bytes that the process has read and written since it began: files, whether cached or not, and sockets. */
export function transferredBytes(pid: number): { readonly read: number; readonly written: number } {
  const counters = readFileSync(`/proc/${pid}/io`, "utf8");
  return { read: parseProcField(counters, "rchar"), written: parseProcField(counters, "wchar") };
}

function parseProcField(text: string, name: string): number {
  const found = new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1];
  if (found === undefined) throw new Error(`the kernel does not report ${name}`);
  return Number(found);
}
