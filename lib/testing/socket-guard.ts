/** Keeps sockets and running processes out of the unit tests, whose outcome must not depend on how busy the host is. */
import { ChildProcess } from "node:child_process";
import { Server, Socket } from "node:net";

let isForbidden = false;

/** Makes listening, connecting and spawning throw, or work again. */
export function forbidSockets(forbids: boolean): void {
  isForbidden = forbids;
}

function forbid(prototype: object, method: string, deed: string): void {
  const original = Reflect.get(prototype, method) as (...args: unknown[]) => unknown;
  Reflect.set(prototype, method, function (this: unknown, ...args: unknown[]) {
    if (isForbidden) throw new Error(`A unit test must not ${deed}. Put this test into a file named *.io.test.ts.`);
    return original.apply(this, args);
  });
}

forbid(Server.prototype, "listen", "listen on a socket");
forbid(Socket.prototype, "connect", "connect to a socket");
forbid(ChildProcess.prototype, "spawn", "run a process beside itself");
