/**
 * Runs a function in a running Node process, through the debugger that every Node opens on SIGUSR1 (the inspector
 * protocol). The debugger is open for three seconds, on the loopback address; the program has no code for it.
 */
import { setTimeout as delay } from "node:timers/promises";
import { isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";

/** The debugger's default address: all processes use the same port, so only one can have its debugger open. */
const targets = "http://127.0.0.1:9229/json/list";
/** Time limit for the debugger to open, on any machine. */
const openTimeoutMs = 60_000;
/** Time until the debugger closes: long enough to disconnect first, also on a busy machine. */
const closeDelayMs = 3_000;
let queueTail: Promise<unknown> = Promise.resolve();

/**
 * `run` can use nothing else of its file, and its arguments are sent as JSON. Rejects when `run` throws, or when the
 * debugger does not open.
 */
export function runInProcess<A extends readonly unknown[]>(
  pid: number,
  run: (...args: A) => void,
  ...args: A
): Promise<void> {
  const call = `(${run})(...${JSON.stringify(args)})`;
  const next = queueTail.then(() => evaluate(pid, call));
  queueTail = next.catch(() => {}).then(waitForFreePort);
  return next;
}

async function evaluate(pid: number, call: string): Promise<void> {
  process.kill(pid, "SIGUSR1");
  const socket = new WebSocket(await waitForDebuggerUrl(pid));
  try {
    await new Promise((resolve, reject) => {
      socket.onopen = resolve;
      socket.onerror = () => reject(new Error(`the debugger of process ${pid} does not answer`));
    });
    // Another program may have the port.
    const pidCheck = `if (process.pid !== ${pid}) throw new Error("another process has the debugger's port")`;
    // Node crashes when it closes its debugger while a client is connected, so it closes later than this client
    // disconnects.
    const close = `setTimeout(() => process.getBuiltinModule("node:inspector").close(), ${closeDelayMs})`;
    await sendEvaluate(socket, `${pidCheck}; ${close}; ${call}`);
  } finally {
    const left = new Promise((resolve) => {
      socket.onclose = resolve;
    });
    socket.close();
    await left;
  }
}

/**
 * Resolves when the port is free for the next process, or after a time limit, because another program's debugger may
 * stay open.
 */
async function waitForFreePort(): Promise<void> {
  await delay(closeDelayMs);
  for (const until = performance.now() + openTimeoutMs; performance.now() < until; await delay(20))
    if (!(await fetch(targets).catch(() => undefined))) return;
}

async function waitForDebuggerUrl(pid: number): Promise<string> {
  for (const until = performance.now() + openTimeoutMs; performance.now() < until; await delay(20)) {
    // Polls, because there is no notification when the port opens.
    const answer = await fetch(targets).catch(() => undefined);
    const [target] = answer?.ok ? ((await answer.json()) as unknown[]) : [];
    const url = textAt(target, "webSocketDebuggerUrl");
    if (url !== "") return url;
  }
  throw new Error(`process ${pid} opens no debugger`);
}

async function sendEvaluate(socket: WebSocket, expression: string): Promise<void> {
  const answer = await new Promise<unknown>((resolve, reject) => {
    socket.onmessage = ({ data }) => resolve(JSON.parse(String(data)));
    socket.onclose = () => reject(new Error("the debugger closed"));
    socket.send(JSON.stringify({ id: 1, method: "Runtime.evaluate", params: { expression } }));
  });
  const result = isRecord(answer) ? answer["result"] : undefined;
  const thrown = isRecord(result) ? result["exceptionDetails"] : undefined;
  if (isRecord(thrown)) throw new Error(textAt(thrown["exception"], "description") || textAt(thrown, "text"));
}
