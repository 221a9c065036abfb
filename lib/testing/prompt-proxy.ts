/** A proxy whose server answers sooner than the client's process gets the CPU again. */
import { once } from "node:events";
import type { Agent } from "node:http";
import { Worker } from "node:worker_threads";
import { onTestFinished } from "vitest";
import type { Issued } from "./certificates.ts";

/** After a message, the thread raises `flag` once its event loop has answered all that was sent before. */
const program = `
  const { parentPort, workerData: { issued, flag } } = require("node:worker_threads");
  const server = require("node:https").createServer(issued, (_, response) => response.end("answered"));
  const proxy = require("node:http").createServer().on("connect", (_, socket) => {
    socket.write("HTTP/1.1 200 OK\\r\\n\\r\\n");
    server.emit("connection", socket);
  });
  proxy.listen(0, "127.0.0.1", () => parentPort.postMessage(proxy.address().port));
  function raise() {
    Atomics.store(flag, 0, 1);
    Atomics.notify(flag, 0);
  }
  parentPort.on("message", () => setImmediate(() => setImmediate(raise)));
`;

/** Every tunnel leads to a server with this certificate, which responds with "answered". It ends with the test. */
export async function startPromptProxy(issued: Issued) {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(program, { eval: true, execArgv: [], workerData: { issued, flag } });
  onTestFinished(async () => void (await thread.terminate()));
  const [port] = await once(thread, "message");
  return {
    url: `http://127.0.0.1:${port}`,
    /** Blocks this thread after the agent has made its first connection, until the server has answered the greeting. */
    outrun(agent: Agent): void {
      const createConnection = agent.createConnection.bind(agent);
      agent.createConnection = (options, done) =>
        createConnection(options, (error, socket) => {
          thread.postMessage("answer");
          Atomics.wait(flag, 0, 0);
          done?.(error, socket);
        });
    },
  };
}
