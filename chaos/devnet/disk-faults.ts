/**
 * Makes a volume fail for one process: replaces the results of Node's `fs` for files on that volume, inside the running
 * process (`inspector-code-injection.ts`). The kernel's only error for a single process is EFBIG. A tracer that forges results would
 * stop a busy process at every call, which is another experiment.
 */
import { realpathSync } from "node:fs";
import { getSystemErrorName } from "node:util";
import type { Fault } from "../../cli/chaos/steps.ts";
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

const supportedFields = ["action", "errno", "percent", "methods", "volumePath", "containerNames", ...commonFields];
const methods = ["read", "write"];

export const validateDiskFault: ValidateFault = ({ spec }) => {
  const action = textAt(spec, "action");
  return [
    ...(action === "fault" ? [] : [`volumes of one machine know no ${action}, but fault`]),
    ...methodsOf(spec)
      .filter((method) => !methods.includes(method))
      .map((method) => `${method} cannot fail on one machine, but ${methods.join(" and ")}`),
    ...findUnsupportedFields(spec, supportedFields),
  ];
};

export function createDiskInjector(devnet: Devnet): Inject {
  const layout = kubeletLayout(devnet.directory);
  return async ({ spec, ms = 0 }, { pods }) => {
    const errno = numberAt(spec, "errno") ?? 0;
    const code = getSystemErrorName(-errno);
    const volume = textAt(spec, "volumePath");
    const chances = (numberAt(spec, "percent") ?? 100) / 100;
    const broken = { methods: methodsOf(spec), errno, code, chances, ms };
    const victims = pods.map((pod) => ({
      identity: processOf(devnet, pod),
      directory: realpathSync(podPath(layout, devnet.namespace, pod.metadata.name, volume)),
    }));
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

/** Replaces the functions that read and write by file descriptor, with a callback and synchronous. */
export function breakVolume({ directory, methods, errno, code, chances, ms }: DiskFault): void {
  type Call = (descriptor: number, ...rest: unknown[]) => unknown;
  const fs = process.getBuiltinModule("node:fs") as unknown as Record<string, Call> & {
    readlinkSync: (path: string) => string;
  };
  const globals = globalThis as unknown as { realCalls?: Record<string, Call> };
  const names = ["read", "readv", "readSync", "readvSync", "write", "writev", "writeSync", "writevSync"];
  globals.realCalls ??= Object.fromEntries(names.map((name) => [name, fs[name]!]));
  const real = globals.realCalls;
  const heal = () => void Object.assign(fs, real);
  heal();
  if (directory === "") return;
  for (const name of names.filter((each) => methods.some((method) => each.startsWith(method)))) {
    fs[name] = (descriptor, ...rest) => {
      const file = fs.readlinkSync(`/proc/self/fd/${descriptor}`);
      if (!file.startsWith(`${directory}/`) || Math.random() >= chances) return real[name]!(descriptor, ...rest);
      const error = Object.assign(new Error(`${code}: ${name}`), { code, errno: -errno, syscall: name });
      const callback = rest.at(-1);
      if (typeof callback !== "function") throw error;
      return setImmediate(callback as (error: Error) => void, error);
    };
  }
  setTimeout(heal, ms + 5_000).unref();
}
