/** The OpenTelemetry Collector's receiver of OTLP over HTTP, and the spans that it has taken. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { install } from "../programs/programs.ts";
import { eventually } from "../wait.ts";

export interface ReceivedSpan {
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  /** With those of its resource. Integers are text. */
  readonly attributes: Readonly<Record<string, unknown>>;
}

export interface Collector extends AsyncDisposable {
  readonly url: string;
  /** Grows as they arrive. Each also has its other fields of OTLP's JSON. */
  readonly spans: readonly ReceivedSpan[];
  signal(signal: NodeJS.Signals): void;
}

/** Default: a free port of the loopback address. */
export async function startCollector(address?: { readonly host: string; readonly port: number }): Promise<Collector> {
  const program = install("otlp-receiver");
  const { host, port } = address ?? { host: "127.0.0.1", port: await findFreePort() };
  const command = [program, `--endpoint=${host}:${port}`];
  const receiver = spawn("setpriv", ["--pdeathsig", "KILL", ...command], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(receiver, "exit");
  const spans: ReceivedSpan[] = [];
  const lines = createInterface(receiver.stdout).on("line", (line) => spans.push(...spansIn(line)));
  await eventually(() => once(connect(port, host).end(), "connect"), 10_000);
  return {
    url: `http://${host}:${port}`,
    spans,
    signal: (signal) => void receiver.kill(signal),
    async [Symbol.asyncDispose]() {
      lines.close();
      receiver.kill("SIGKILL");
      await exited;
    },
  };
}

function* spansIn(line: string): Generator<ReceivedSpan> {
  for (const { resource, scopeSpans } of JSON.parse(line).resourceSpans)
    for (const { spans } of scopeSpans)
      for (const span of spans) {
        const all = [...resource.attributes, ...(span.attributes ?? [])];
        yield { ...span, attributes: Object.fromEntries(all.map(({ key, value }) => [key, Object.values(value)[0]])) };
      }
}
