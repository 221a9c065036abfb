/**
 * Makes a volume fail for one process: replaces the results of Node's `fs` for files on that volume, inside the running
 * process (`inspector-code-injection.ts`). The kernel's only error for a single process is EFBIG. A tracer that forges results would
 * stop a busy process at every call, which is another experiment.
 */
import { realpathSync } from "node:fs";
import { getSystemErrorName } from "node:util";
import type { Fault } from "../../cli/chaos/experiment/steps.ts";
import { kubeletLayout, podPath } from "../../devnet/kubelet/directory-layout.ts";
import { isAlive } from "../../devnet/process-identity.ts";
import { numberAt, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import {
  commonFields,
  type Devnet,
  findUnsupportedFields,
  type Inject,
  namesOf,
  type ValidateFault,
} from "./fault-types.ts";
import { runInProcess } from "./inspector-code-injection.ts";
import { processOf } from "./pod-faults.ts";
import { corruptVolume, validateCorruption } from "./volume-corruption.ts";

const supportedFields = ["action", "errno", "percent", "methods", "volumePath", "containerNames", ...commonFields];
const methods = ["read", "write"];

export const validateDiskFault: ValidateFault = (fault) => {
  const { spec } = fault;
  const action = textAt(spec, "action");
  if (action === "mistake") return validateCorruption(fault);
  return [
    ...(action === "fault" ? [] : [`volumes of one machine know no ${action}, but fault and mistake`]),
    ...methodsOf(spec)
      .filter((method) => !methods.includes(method))
      .map((method) => `${method} cannot fail on one machine, but ${methods.join(" and ")}`),
    ...findUnsupportedFields(spec, supportedFields),
  ];
};

export function createDiskInjector(devnet: Devnet): Inject {
  const layout = kubeletLayout(devnet.directory);
  return async ({ spec, ms = 0 }, { pods }) => {
    const volume = textAt(spec, "volumePath");
    const victims = pods.map((pod) => ({
      identity: processOf(devnet, pod),
      directory: realpathSync(podPath(layout, devnet.namespace, pod.metadata.name, volume)),
    }));
    if (textAt(spec, "action") === "mistake") {
      const counts = await Promise.all(victims.map(({ directory }) => corruptVolume(directory, spec)));
      const where = textAt(spec, "path") || volume;
      return { description: `changed ${counts.join(", ")} bytes in ${where} of ${namesOf(pods)}`, end: async () => {} };
    }
    const errno = numberAt(spec, "errno") ?? 0;
    const code = getSystemErrorName(-errno);
    const chances = (numberAt(spec, "percent") ?? 100) / 100;
    const broken = { methods: methodsOf(spec), errno, code, chances, ms };
    await Promise.all(
      victims.map(({ identity, directory }) => runInProcess(identity.pid, breakVolume, { ...broken, directory })),
    );
    return {
      description: `${methodsOf(spec).join(" and ")} in ${volume} answer ${code} to ${namesOf(pods)}`,
      async end() {
        // A process that has ended meanwhile needs no repair.
        const left = victims.filter(({ identity }) => isAlive(identity));
        await Promise.all(
          left.map(({ identity }) => runInProcess(identity.pid, breakVolume, { ...broken, directory: "" })),
        );
      },
    };
  };
}

const methodsOf = (spec: Fault["spec"]): readonly string[] =>
  Array.isArray(spec["methods"]) ? spec["methods"].map(String) : methods;

export interface DiskFault {
  /** Absolute path of the volume; "" repairs every volume. */
  readonly directory: string;
  readonly methods: readonly string[];
  readonly errno: number;
  readonly code: string;
  /** Probability of the error, from 0 to 1. */
  readonly chances: number;
  /** Time after which the volume works again by itself, in case the runner was killed. */
  readonly ms: number;
}

/**
 * Replaces the functions that read and write by file descriptor, with a callback and synchronous, and those of
 * `fs/promises` that read or write a whole file or open one for reading.
 */
export function breakVolume({ directory, methods, errno, code, chances, ms }: DiskFault): void {
  type Calls = Record<string, (file: unknown, ...rest: unknown[]) => unknown>;
  const { existsSync, readlinkSync, realpathSync } = process.getBuiltinModule("node:fs");
  const { dirname } = process.getBuiltinModule("node:path");
  const { syncBuiltinESMExports } = process.getBuiltinModule("node:module");
  const fs = process.getBuiltinModule("node:fs") as unknown as Calls;
  const promises = process.getBuiltinModule("node:fs/promises") as unknown as Calls;
  const globals = globalThis as unknown as { realCalls?: { fs: Calls; promises: Calls } };
  const byDescriptor = ["read", "readv", "readSync", "readvSync", "write", "writev", "writeSync", "writevSync"];
  const byPath = { open: "read", readFile: "read", writeFile: "write" };
  const pick = (calls: Calls, names: string[]) => Object.fromEntries(names.map((name) => [name, calls[name]!]));
  globals.realCalls ??= { fs: pick(fs, byDescriptor), promises: pick(promises, Object.keys(byPath)) };
  const real = globals.realCalls;
  const heal = () => {
    Object.assign(fs, real.fs);
    Object.assign(promises, real.promises);
    syncBuiltinESMExports();
  };
  heal();
  if (directory === "") return;
  const fails = (file: string) => file.startsWith(`${directory}/`) && Math.random() < chances;
  const errorOf = (name: string) =>
    Object.assign(new Error(`${code}: ${name}`), { code, errno: -errno, syscall: name });
  for (const name of byDescriptor.filter((each) => methods.some((method) => each.startsWith(method)))) {
    fs[name] = (descriptor, ...rest) => {
      if (!fails(readlinkSync(`/proc/self/fd/${descriptor}`))) return real.fs[name]!(descriptor, ...rest);
      const callback = rest.at(-1);
      if (typeof callback !== "function") throw errorOf(name);
      return setImmediate(callback as (error: Error) => void, errorOf(name));
    };
  }
  for (const [name] of Object.entries(byPath).filter(([, method]) => methods.includes(method))) {
    promises[name] = (path, ...rest) => {
      const folder = typeof path === "string" ? dirname(path) : "";
      const applies = existsSync(folder) && (name !== "open" || (rest[0] ?? "r") === "r");
      if (applies && fails(`${realpathSync(folder)}/`)) return Promise.reject(errorOf(name));
      return real.promises[name]!(path, ...rest);
    };
  }
  syncBuiltinESMExports();
  setTimeout(heal, ms + 5_000).unref();
}
