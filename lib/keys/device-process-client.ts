/**
 * Access to a device with keys through a separate process (main.ts), which loads the libraries and holds the session. A
 * PKCS #11 module that crashes or hangs affects only that process, its libraries cannot conflict with ours, and without
 * a device nothing is loaded.
 */

import { fork } from "node:child_process";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeoutAfterIo } from "../async/timeout-after-io.ts";
import { noDebugger } from "../service/node-command.ts";
import type { Failure } from "./device-error.ts";
import type { DeviceReference, ObjectReference } from "./key-reference-parser.ts";

export type Task =
  | { readonly kind: "open"; readonly device: DeviceReference; readonly pin: string }
  /** The answer is the public key. */
  | { readonly kind: "find"; readonly key: ObjectReference }
  /** The answer is the signature. */
  | { readonly kind: "sign"; readonly key: ObjectReference; readonly bytes: Uint8Array };

export type TaskResult = { readonly kind: "done"; readonly bytes: Uint8Array } | Failure;

export interface DeviceSession {
  /** Returns the ed25519 public key, 32 bytes, of the key that has this name now. */
  readonly find: (key: ObjectReference) => Uint8Array | Promise<Uint8Array>;
  /** Returns a signature of 64 bytes. */
  readonly sign: (key: ObjectReference, bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;
}

export interface Device {
  readonly request: (task: Exclude<Task, { readonly kind: "open" }>) => Promise<TaskResult>;
  readonly close: () => void;
}

/** Timeout of any request to a device, including the connection to it. */
const deadlineMs = 10_000;
/** Shortest time between attempts to open a session, however many callers need one. */
const reopenDelayMs = 2_000;

/** Argument with which the kubectl plugin acts as lib/keys/main.ts: it is a single file without a path for programs. */
export const deviceSubcommand = "use-device";
const here: string | undefined = import.meta.filename;
/** Images have one file for each program. */
const program = here ? join(dirname(here), here.endsWith(".mjs") ? "keys.mjs" : "main.ts") : deviceSubcommand;

export function createDevice(device: DeviceReference): Device {
  /** Digests of refused PINs. None is tried twice, because a token locks after a few failures. */
  const refused = new Set<string>();
  let session: Promise<Session | Failure> | undefined;
  let closed = false;

  async function open(): Promise<Session | Failure> {
    // Callers that were still waiting must not open a new session.
    if (closed) return failure("session", "the device is not used any more");
    const pinFile = device.kind === "pkcs11" ? device.pinFile : undefined;
    const pin = pinFile === undefined ? "" : await readPin(pinFile);
    if (pin === undefined) return failure("session", `the PIN's file ${pinFile} cannot be read`);
    const digest = createHash("sha256").update(pin).digest("hex");
    if (refused.has(digest))
      return failure(
        "pin",
        `the token refused the PIN in ${pinFile}, which is not tried again: put the right one there`,
      );
    const started = startSession();
    const answer = await started.request({ kind: "open", device, pin });
    if (answer.kind === "done") return started;
    started.end();
    if (answer.fault === "pin") refused.add(digest);
    return answer;
  }

  async function currentSession(): Promise<Session | Failure> {
    if (session) return session;
    const opening = open();
    session = opening;
    const opened = await opening;
    const forget = () => {
      if (session === opening) session = undefined;
    };
    if (opened.kind === "failed") setTimeout(forget, reopenDelayMs).unref();
    else void opened.ended.then(forget);
    return opened;
  }

  async function attempt(task: Task): Promise<TaskResult> {
    const opened = await currentSession();
    if (opened.kind === "failed") return opened;
    const answer = await opened.request(task);
    if (answer.kind === "failed" && answer.fault === "session") {
      opened.end();
      await opened.ended;
    }
    return answer;
  }

  return {
    async request(task) {
      const existing = session;
      const answer = await attempt(task);
      // A device drops sessions when it restarts, or after a long idle time.
      const lost = existing !== undefined && session !== existing;
      return answer.kind === "failed" && lost ? attempt(task) : answer;
    },
    close() {
      closed = true;
      void session?.then((opened) => opened.kind === "session" && opened.end());
    },
  };
}

const readPin = (file: string) =>
  readFile(file, "utf8").then(
    (text) => text.replace(/\r?\n$/, ""),
    () => undefined,
  );

interface Session {
  readonly kind: "session";
  readonly request: (task: Task) => Promise<TaskResult>;
  readonly end: () => void;
  readonly ended: Promise<void>;
}

const failure = (fault: Failure["fault"], reason: string): Failure => ({ kind: "failed", fault, reason });

function startSession(): Session {
  // A module's output is dropped, because it may contain anything, even a PIN.
  const child = fork(program, [], {
    serialization: "advanced",
    execArgv: process.execArgv.filter((option) => option === noDebugger),
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  const waiting = new Map<number, (answer: TaskResult) => void>();
  const ended = Promise.withResolvers<void>();
  let nextId = 0;
  let timedOut = false;
  const failPending = () => {
    const reason = timedOut
      ? `the device has not answered for ${deadlineMs / 1_000} s`
      : "the process that uses the device has ended: its PKCS #11 module may be at fault";
    for (const settle of waiting.values()) settle(failure("session", reason));
    waiting.clear();
    ended.resolve();
  };
  child.on("message", ({ id, answer }: { readonly id: number; readonly answer: TaskResult }) => {
    waiting.get(id)?.(answer);
    waiting.delete(id);
  });
  child.once("error", failPending);
  child.once("exit", failPending);
  return {
    kind: "session",
    ended: ended.promise,
    end: () => void child.kill("SIGKILL"),
    request: (task) =>
      new Promise((resolve) => {
        const id = nextId++;
        const cancel = setTimeoutAfterIo(deadlineMs, () => {
          timedOut = true;
          child.kill("SIGKILL");
        });
        waiting.set(id, (answer) => {
          cancel();
          resolve(answer);
        });
        child.send({ id, task }, (error) => error && failPending());
      }),
  };
}
