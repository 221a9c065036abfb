/** A server that answers while its client's thread is blocked, so that the answer is there before the client is. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";

export interface WorkerServer {
  readonly url: string;
  /** Blocks this thread for this time from the next request's arrival on; the request is answered meanwhile. */
  readonly blockAtRequest: (milliseconds: number) => void;
  readonly close: () => Promise<void>;
}

const program = `
const { parentPort, workerData } = require("node:worker_threads");
const { protocol, type, body, blocked } = workerData;
const server = require("node:" + protocol).createServer((request, response) => {
  parentPort.postMessage("asked");
  Atomics.wait(blocked, 0, 0);
  response.setHeader("content-type", type);
  response.end(body);
});
const sockets = [];
server.on("connection", (socket) => sockets.push(socket));
parentPort.once("message", () => {
  server.close();
  for (const socket of sockets) socket.destroy();
});
server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));
`;

export async function startWorkerServer(protocol: "http" | "http2", type: string, body: string): Promise<WorkerServer> {
  const blocked = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(program, { eval: true, workerData: { protocol, type, body, blocked } });
  const [port] = await once(worker, "message");
  const letAnswer = () => {
    Atomics.store(blocked, 0, 1);
    Atomics.notify(blocked, 0);
  };
  return {
    url: `http://127.0.0.1:${port}`,
    blockAtRequest(milliseconds) {
      worker.once("message", () => {
        letAnswer();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
      });
    },
    // The thread ends by itself: with `worker.terminate()`, Node 24.21's HTTP/2 server has aborted the whole process.
    async close() {
      letAnswer();
      worker.postMessage("close");
      await once(worker, "exit");
    },
  };
}
