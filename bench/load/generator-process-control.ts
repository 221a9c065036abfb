/** Starts and controls the load generator's process. */
import { fork } from "node:child_process";
import { join } from "node:path";
import type { LoadCommand, LoadEvent, LoadResult, LoadTarget } from "./generator-ipc-messages.ts";

/** Disposing it ends the process. */
export interface LoadGenerator extends AsyncDisposable {
  /** Makes messages; resolves when they are ready. */
  readonly prepare: (messages: number, payments: number) => Promise<void>;
  /** Generates a load. Rejects if a payment is lost, refused or rejected: such a run measured something else. */
  readonly run: (command: LoadRun, hooks?: IntervalHooks) => Promise<LoadResult>;
}

export type LoadRun = Extract<LoadCommand, { readonly kind: "closed" | "open" | "alone" }>;

/** Called when the measured interval begins and ends. */
export interface IntervalHooks {
  readonly measuring?: () => void;
  readonly measured?: () => void;
}

export interface GeneratorOptions {
  /** Number of validators whose settlements are followed, from the first one on; at least `target.settledBy`. */
  readonly watch?: number;
  /** Also follows finality, which costs the validators a status stream. */
  readonly finality?: boolean;
  /** Aborting it ends the process. */
  readonly signal?: AbortSignal;
}

export const paymentsPerFile = 1_000;

/** Headroom of prepared messages, so that a faster run has to build few during measurement. */
const headroomFactor = 1.6;

/** Number of messages to prepare for a rate and a duration. */
export function messagesFor(paymentsPerSecond: number, ms: number, payments: number): number {
  return Math.ceil((headroomFactor * paymentsPerSecond * ms) / 1000 / payments);
}

/** Starts the process and connects it. */
export async function startGenerator(target: LoadTarget, options: GeneratorOptions = {}): Promise<LoadGenerator> {
  const child = fork(join(import.meta.dirname, "main.ts"), {
    serialization: "advanced",
    // Messages live for a second. In a smaller space for young objects each would be copied twice.
    execArgv: ["--max-old-space-size=8192", "--min-semi-space-size=128", "--max-semi-space-size=128"],
    ...(options.signal && { signal: options.signal }),
  });
  let listener: (event: LoadEvent) => void = () => {};
  let onFailure: (error: Error) => void = () => {};
  const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  child.on("message", (event: LoadEvent) => {
    if (event.kind === "failed") onFailure(new Error(`load generator: ${event.reason}`));
    else listener(event);
  });
  child.once("error", (error) => onFailure(error));
  child.once("exit", (code, signal) => onFailure(new Error(`the load generator ended (${signal ?? code})`)));

  const sendCommand = <Event extends LoadEvent["kind"]>(
    command: LoadCommand,
    until: Event,
    hooks: IntervalHooks = {},
  ) =>
    new Promise<Extract<LoadEvent, { kind: Event }>>((resolve, reject) => {
      onFailure = reject;
      listener = (event) => {
        if (event.kind === "measuring") hooks.measuring?.();
        if (event.kind === "measured") hooks.measured?.();
        if (isKind(event, until)) resolve(event);
      };
      child.send(command);
    });

  const { watch = target.system === "validator-swarm" ? target.settledBy : 0, finality = false } = options;
  await sendCommand({ kind: "connect", target, watch, finality }, "ready");
  return {
    async prepare(messages, payments) {
      await sendCommand({ kind: "prepare", messages, payments }, "ready");
    },
    run: async (command, hooks) => (await sendCommand(command, "result", hooks)).result,
    async [Symbol.asyncDispose]() {
      onFailure = () => {};
      if (child.connected) child.disconnect();
      await exited;
    },
  };
}

function isKind<Kind extends LoadEvent["kind"]>(
  event: LoadEvent,
  kind: Kind,
): event is Extract<LoadEvent, { kind: Kind }> {
  return event.kind === kind;
}
