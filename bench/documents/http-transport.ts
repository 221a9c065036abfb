/** HTTP/1.1 over a pool of kept-alive connections. The wait for a free one counts as latency. */
import { get } from "node:https";
import { type ConnectionOptions, connect, type TLSSocket } from "node:tls";
import type { Feed, Listener, Transport } from "./transport.ts";

/** Concurrent handshakes of a bank; more would overflow the gateway's accept queue. */
const maxOpening = 32;

/** `poolSize`: the connections of a bank. */
export const httpTransport =
  (poolSize: number): Transport =>
  ({ bic, ports, secureContext, servername }, cursors, listener) => {
    const target = { host: "127.0.0.1", port: ports.clients, secureContext, servername };
    const feeds = feedPathsOf(bic, cursors).map(([feed, path]) => {
      return get({ ...target, path, agent: false }, (response) => {
        response.on("close", () => listener.failed(`${path} ended with status ${response.statusCode}`));
        response.setEncoding("latin1").on("data", createFeedReader(feed, listener));
      }).on("error", ({ message }) => listener.failed(`${path}: ${message}`));
    });
    const pool = createPool(target, poolSize, listener);
    return {
      submit: pool.submit,
      close() {
        for (const each of [...feeds, ...pool.sockets]) each.removeAllListeners("close").destroy();
      },
    };
  };

/** Returns each of a bank's feeds with the path that follows it. */
export function feedPathsOf(bic: string, cursors: Readonly<Record<Feed, string>>) {
  return (["deliveries", "reports"] as const).map((feed) => {
    const after = cursors[feed] && `&from=${encodeURIComponent(cursors[feed])}`;
    return [feed, `/institutions/${bic}/${feed === "reports" ? feed : "feed"}?follow=true${after}`] as const;
  });
}

export function createFeedReader(feed: Feed, listener: Listener) {
  let rest = "";
  return (text: string): void => {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      if (line === "") continue;
      const uetrs = /"uetrs":\["([^\]]*)"\]/.exec(line)?.[1]?.split('","');
      if (uetrs) listener.entry(feed, /"cursor":"([^"]*)/.exec(line)?.[1] ?? "", uetrs, line);
      else listener.failed(`not an entry of a feed: ${line}`);
    }
  };
}

function createPool(target: ConnectionOptions, poolSize: number, listener: Listener) {
  type Request = { readonly uetr: string; readonly xml: string };
  const sockets = new Set<TLSSocket>();
  const idle: ((request: Request) => void)[] = [];
  const queued: Request[] = [];
  let opening = 0;
  let isFilling = true;

  function dispatch(): void {
    // A busy gateway accepts few connections a second, so handshakes would last through the measurement.
    isFilling = sockets.size === 0 || (isFilling && idle.length < poolSize);
    while (!isFilling && queued.length > 0 && idle.length > 0) idle.shift()!(queued.shift()!);
    while (queued.length > 0 && opening < maxOpening && sockets.size < poolSize) open();
  }

  function open(): void {
    let current: Request | undefined;
    let response = "";
    function post(request: Request): void {
      current = request;
      const head =
        "POST /iso20022 HTTP/1.1\r\nhost: gateway\r\ncontent-type: application/xml\r\naccept: application/xml\r\ncontent-length: ";
      socket.write(`${head}${request.xml.length}\r\n\r\n${request.xml}`, "latin1");
    }
    function release(): void {
      current = undefined;
      response = "";
      idle.push(post);
      dispatch();
    }
    opening += 1;
    const socket = connect(target, () => {
      opening -= 1;
      release();
    });
    sockets.add(socket.setNoDelay());
    socket.on("error", ({ message }) => socket.authorized || listener.failed(`cannot connect: ${message}`));
    // The gateway may close an idle connection while a request is on its way.
    socket.on("close", () => {
      sockets.delete(socket);
      if (idle.includes(post)) idle.splice(idle.indexOf(post), 1);
      if (current) queued.push(current);
      dispatch();
    });
    socket.on("data", (chunk: Buffer) => {
      response += chunk.toString("latin1");
      if (!current || !isComplete(response)) return;
      if (response.startsWith("HTTP/1.1 20")) listener.accepted(current.uetr);
      else if (response.startsWith("HTTP/1.1 429")) listener.throttled(current.uetr);
      else listener.failed(response);
      release();
    });
  }

  return {
    sockets,
    submit(uetr: string, xml: string): void {
      queued.push({ uetr, xml });
      dispatch();
    },
  };
}

function isComplete(response: string): boolean {
  const headEnd = response.indexOf("\r\n\r\n");
  const length = /content-length: (\d+)/i.exec(response)?.[1];
  if (length === undefined) return response.endsWith("\r\n0\r\n\r\n");
  return headEnd >= 0 && response.length >= headEnd + 4 + Number(length);
}
