/** The life of every server's process: its settings, its log, its signals and its exit. */
import type { Logger } from "pino";
import { applyKeyExchangePolicy } from "../net/key-exchange.ts";
import { ExitError, exitCodes, UsageError } from "./exit.ts";
import { paceHeapGrowth } from "./heap-growth.ts";
import { createLogger, type LogOptions } from "./log.ts";

/** What a running program gets from its process. */
export interface Service {
  readonly log: Logger;
  /** Aborts at SIGTERM or SIGINT. The same signal again ends the process at once. */
  readonly signal: AbortSignal;
  /** Resolves when `signal` aborts. */
  readonly stopping: Promise<void>;
  /** Reports the error and ends the process at once, as if `run` had thrown it. */
  readonly crash: (error: unknown) => never;
}

export interface ServiceOptions<Settings> {
  /** Reads the command line (`arguments.ts`). Whatever it throws counts as wrong usage. */
  readonly configure: (args: readonly string[]) => Settings;
  readonly log: (settings: Settings) => LogOptions;
  /** Serves until it is asked to stop, and resolves once it has drained. Throws an `ExitError` to choose the code. */
  readonly run: (settings: Settings, service: Service) => Promise<void>;
  /** Growth of the heap between full collections while the program is busy (`heap-growth.ts`). Default: V8's choice. */
  readonly maxHeapGrowthPercent?: number;
  /** Whether a rejection that nothing handles is only logged. By default it ends the process. */
  readonly survivesRejections?: boolean;
  /** Runs before the process ends for an unforeseen error. */
  readonly onCrash?: (error: unknown) => void;
}

/** Runs a program as this process, and ends the process with it. */
export async function runService<Settings>(options: ServiceOptions<Settings>): Promise<never> {
  let settings: Settings;
  let log: Logger;
  try {
    applyKeyExchangePolicy();
    settings = options.configure(process.argv.slice(2));
    log = createLogger(options.log(settings));
  } catch (error) {
    return printAndExit(error instanceof ExitError ? error : new UsageError(describe(error).error));
  }
  if (options.maxHeapGrowthPercent) paceHeapGrowth(options.maxHeapGrowthPercent);

  const crash = (error: unknown) => reportAndExit(error, log, options.onCrash);
  const survive = (error: unknown) => log.error(describe(error), "unhandled-error");
  process.on("uncaughtException", crash);
  process.on("unhandledRejection", options.survivesRejections ? survive : crash);
  const signal = listenForStop(log);
  const stopping = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
  await options.run(settings, { log, signal, stopping, crash }).catch(crash);
  if (signal.aborted) log.info("stopped");
  return process.exit(exitCodes.stopped.code);
}

/** Prints the help, or what is wrong with the usage. An exit at once could cut the text short in a pipe. */
function printAndExit({ exit, message }: ExitError): Promise<never> {
  const stream = exit === exitCodes.stopped ? process.stdout : process.stderr;
  return new Promise(() => stream.write(`${message.trimEnd()}\n`, () => process.exit(exit.code)));
}

function listenForStop(log: Logger): AbortSignal {
  const stop = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => {
      // A container's first process has no default handler.
      process.once(signal, () => process.exit(exitCodes.crashed.code));
      log.info({ signal }, "stopping");
      stop.abort();
    });
  return stop.signal;
}

function reportAndExit(error: unknown, log: Logger, onCrash?: (error: unknown) => void): never {
  if (error instanceof ExitError) {
    if (error instanceof UsageError) process.stderr.write(`${error.message}\n`);
    else log.error({ code: error.exit.code, reason: error.message }, "exiting");
    process.exit(error.exit.code);
  }
  const fields = describe(error);
  // libp2p and gRPC pass the system's code on only in their messages.
  if (/listen (EADDRINUSE|EADDRNOTAVAIL|EACCES)/.test(fields.error)) {
    log.fatal({ error: fields.error }, "address-in-use");
    process.exit(exitCodes.address.code);
  }
  log.fatal(fields, "fatal");
  try {
    onCrash?.(error);
  } finally {
    process.exit(exitCodes.crashed.code);
  }
}

/** Leaves out an error's other properties, in which libraries keep requests and credentials. */
function describe(error: unknown): { readonly error: string; readonly stack: string } {
  return error instanceof Error
    ? { error: error.message, stack: error.stack ?? "" }
    : { error: String(error), stack: "" };
}
