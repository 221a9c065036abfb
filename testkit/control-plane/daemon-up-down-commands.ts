/**
 * The commands `up`, `down` and `serve` of a main.ts: they keep a process running in the background between commands.
 */
import { fork } from "node:child_process";
import { mkdirSync, openSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";

/** Directory that is kept between runs, outside version control. */
const cacheDirectory = join(import.meta.dirname, "../../.cache/background");

export interface Daemon {
  /** Name of its log and its socket. */
  readonly name: string;
  /** Runs in the background process. `up` prints `message`. */
  readonly start: () => Promise<{ readonly message: string; readonly stop: () => Promise<void> }>;
}

export const commands = ["up", "down", "serve"] as const;
export type Command = (typeof commands)[number];

export function runDaemonCommand(command: Command, daemon: Daemon): Promise<void> {
  const socketPath = join(cacheDirectory, `${daemon.name}.sock`);
  switch (command) {
    case "up":
      return startDaemon(daemon.name, socketPath);
    case "down":
      return stopDaemon(socketPath);
    case "serve":
      return runDaemon(daemon, socketPath);
  }
}

async function startDaemon(name: string, socketPath: string): Promise<void> {
  const running = await connectToDaemon(socketPath);
  if (running) {
    running.destroy();
    console.error("it is up already; `down` ends it");
    process.exitCode = 1;
    return;
  }
  mkdirSync(cacheDirectory, { recursive: true });
  const logPath = join(cacheDirectory, `${name}.log`);
  const log = openSync(logPath, "w");
  const [, program = ""] = process.argv;
  const server = fork(program, ["serve"], { detached: true, stdio: ["ignore", log, log, "ipc"] });
  const message = await new Promise<unknown>((resolve) => {
    server.once("message", resolve);
    server.once("exit", () => resolve(undefined));
  });
  if (typeof message !== "string") {
    console.error(`it did not start: see ${logPath}`);
    process.exitCode = 1;
    return;
  }
  console.log(message);
  server.disconnect();
  server.unref();
}

async function stopDaemon(socketPath: string): Promise<void> {
  const socket = await connectToDaemon(socketPath);
  if (!socket) {
    console.error("it is not up");
    return;
  }
  // The background process closes the socket when everything has ended.
  const closed = new Promise((resolve) => socket.once("close", resolve));
  socket.resume();
  socket.write("down\n");
  await closed;
}

async function runDaemon({ start }: Daemon, socketPath: string): Promise<void> {
  const { message, stop } = await start();
  rmSync(socketPath, { force: true });
  const listener = createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", () => void shutdown());
  });
  listener.listen(socketPath);
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => void shutdown());
  process.send?.(message);

  async function shutdown(): Promise<void> {
    await stop();
    rmSync(socketPath, { force: true });
    process.exit(0);
  }
}

/** Connects to the running process; undefined when there is none. */
function connectToDaemon(socketPath: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(socketPath);
    socket.once("connect", () => resolve(socket));
    socket.once("error", () => resolve(undefined));
  });
}
