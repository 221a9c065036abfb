/**
 * Explains failed dials. A dialer sees only a closed connection where a load balancer prepends a PROXY header or routes
 * by TLS server name, so listeners answer both with a notice, which a probe of the dialer reads.
 */
import { connect, isIP, Socket } from "node:net";
import { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import type { MultiaddrConnection, Transport, Upgrader } from "@libp2p/interface";
import { createCache } from "../../../lib/cache.ts";
import type { DialFailure } from "../../../lib/net/dial-failures.ts";
import { lookup } from "../../../lib/net/dns-lookup.ts";

const greeting = "\x13/multistream/1.0.0\n";
const notices = { proxy: "this port takes no PROXY header\n", tls: "this port does not begin with TLS\n" };
const tlsHandshake = "\x16\x03";
/** Time for which a probe's result is reused, ms. */
const probeIntervalMs = 10_000;

function answerForeignProtocols(connection: MultiaddrConnection): void {
  if (!("socket" in connection && connection.socket instanceof Socket)) return;
  const { socket } = connection;
  socket.prependOnceListener("data", (bytes: Buffer) => {
    const start = bytes.toString("latin1", 0, 12);
    const isProxied = start.startsWith("PROXY ") || start === "\r\n\r\n\0\r\nQUIT\n";
    if (!isProxied && !start.startsWith(tlsHandshake)) return;
    // Otherwise libp2p would reset the connection, and the notice could be lost. Its handshake timeout still applies.
    socket.removeAllListeners("data");
    socket.end(isProxied ? notices.proxy : notices.tls).resume();
  });
}

/** Makes the transport's listeners send the notices. */
export function withNotices(transport: Transport): Transport {
  const createListener = transport.createListener.bind(transport);
  transport.createListener = ({ upgrader, ...rest }) => {
    const upgradeInbound: Upgrader["upgradeInbound"] = (connection, options) => {
      answerForeignProtocols(connection);
      return upgrader.upgradeInbound(connection, options as never);
    };
    return createListener({ ...rest, upgrader: Object.assign(Object.create(upgrader), { upgradeInbound }) });
  };
  return transport;
}

/** Returns the failure that an error shows by itself. Node and libp2p report several attempts as one error. */
function classify(error: unknown): DialFailure | undefined {
  const { name, code, errors, message = "" } = error as NodeJS.ErrnoException & Partial<AggregateError>;
  if (errors) return errors.map(classify).find(Boolean);
  if (name === "UnexpectedPeerError" || /unexpected peer/i.test(message)) return "WrongKey";
  if (/alert handshake failure/.test(message)) return "NoHybridKeyExchange";
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return "NoSuchName";
  if (code === "ECONNREFUSED") return "Refused";
  return ["ENETUNREACH", "EHOSTUNREACH", "EADDRNOTAVAIL"].includes(code ?? "") ? "NoRoute" : undefined;
}

/** Sends bytes and returns the start of the answer: "" if the connection ends without one, undefined after the timeout. */
function exchange(host: string, port: number, bytes: Buffer, timeoutMs: number): Promise<string | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const socket = connect({ host, port, lookup }).unref();
  const timer = setTimeout(resolve, timeoutMs, undefined).unref();
  socket.on("error", () => {}).once("close", () => resolve(""));
  socket.once("data", (answer: Buffer) => resolve(answer.toString("latin1", 0, 64))).write(bytes);
  return promise.finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}

async function clientHello(host: string): Promise<Buffer> {
  const { promise, resolve } = Promise.withResolvers<Buffer>();
  const socket = new Duplex({ read() {}, write: (bytes, _, done) => done(void resolve(Buffer.from(bytes))) });
  const client = connectTls({ socket, ...(isIP(host) === 0 && { servername: host }) });
  client.on("error", () => resolve(Buffer.alloc(0)));
  return promise.finally(() => setImmediate(() => client.destroy()));
}

async function probe(address: string, timeoutMs: number): Promise<DialFailure> {
  const [, , host = "", , port] = address.split("/");
  const plain = await exchange(host, Number(port), Buffer.from(greeting), timeoutMs);
  if (plain === notices.proxy) return "ProxyHeader";
  if (plain?.startsWith(greeting[0]!)) return "Rejected";
  const secured = await exchange(host, Number(port), await clientHello(host), timeoutMs);
  const answers = [tlsHandshake, "\x15\x03", ...Object.values(notices)];
  if (answers.some((start) => secured?.startsWith(start))) return "TlsRouter";
  return plain === undefined ? "Silent" : plain === "" ? "Closed" : "OtherProtocol";
}

/** Returns a function that says why a dial failed. `answered`: a libp2p host began the handshake. */
export function createDiagnosis(timeoutMs: number, slowdown: () => number) {
  const probes = createCache<string, { readonly at: number; readonly result: Promise<DialFailure> }>(4_096);
  return async (address: string, error: unknown, answered: boolean): Promise<DialFailure> => {
    const known = classify(error) ?? (answered ? "Rejected" : undefined);
    if (known) return known;
    const last = probes.get(address);
    const at = performance.now();
    if (last && at < last.at + probeIntervalMs * slowdown()) return last.result;
    const result = probe(address, timeoutMs * slowdown()).catch(() => "InvalidAddress" as const);
    probes.set(address, { at, result });
    return result;
  };
}
