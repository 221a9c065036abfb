/** `swarm bank statement CURRENCY` */
import { createWriteStream, renameSync, rmSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { pipeline } from "node:stream/promises";
import { setTimeout } from "node:timers/promises";
import { problemOf } from "../client/gateway-client.ts";
import { type GatewayAddress, openGatewayResponse, readGatewayResponse } from "../client/gateway-http.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../cluster/find-swarm-endpoints.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";

export interface StatementOptions extends GatewayOptions {
  readonly as?: string;
  readonly account?: string;
  /** 00:00 UTC of the business date, ms since the Unix epoch. */
  readonly date?: number;
  readonly intraday: boolean;
  /** Cursor of an earlier document. */
  readonly after?: string;
  readonly details: boolean;
  readonly out?: string;
  /** Seconds. */
  readonly timeout: number;
}

const retryMs = 2_000;

function pathOf(currency: string, { account, date, intraday, after, details }: StatementOptions): string {
  const query = new URLSearchParams({
    ...(account !== undefined && { account }),
    ...(date !== undefined && { date: new Date(date).toISOString().slice(0, 10) }),
    ...(after !== undefined && { from: after }),
    details: String(details),
  });
  const document = after !== undefined ? "notifications" : intraday ? "report" : "statement";
  return `/accounts/${encodeURIComponent(currency)}/${document}?${query}`;
}

export async function saveStatement(open: OpenAccess, currency: string, options: StatementOptions, output: Output) {
  if (output.json && !options.out)
    return output.fail(exitCodes.usage, "With JSON output, name the document's file by -o.");
  return withGateway(open, options, output, (gateway) =>
    fetchStatement(gateway, pathOf(currency, options), options, output).catch((error: NodeJS.ErrnoException) =>
      output.fail(error.path ? exitCodes.usage : exitCodes.unreachable, `No complete document: ${error.message}.`),
    ),
  );
}

async function fetchStatement(gateway: GatewayAddress, path: string, options: StatementOptions, output: Output) {
  const headers: Record<string, string> = options.as ? { "x-institution": options.as } : {};
  const deadline = Date.now() + 1000 * options.timeout;
  for (let reported = ""; Date.now() < deadline; await setTimeout(retryMs)) {
    const response = await openGatewayResponse(gateway, {
      method: "GET",
      path,
      headers,
      timeoutMs: deadline - Date.now(),
    });
    if (response.statusCode === 200 || response.statusCode === 204) return save(response, options.out, output);
    const { status, body } = await readGatewayResponse(response);
    const reason = problemOf(body) ?? `HTTP ${status}`;
    if (status === 409)
      return output.fail(exitCodes.notFound, `No statement: ${reason}. --intraday reports on the open day.`);
    if (status !== 503 && status !== 429)
      return output.fail(status === 404 ? exitCodes.notFound : exitCodes.refused, `The gateway refuses: ${reason}.`);
    if (reason !== reported) output.error(`Waiting: ${reason}.`);
    reported = reason;
  }
  return output.fail(exitCodes.timeout, "No document in time.");
}

async function save(response: IncomingMessage, out: string | undefined, output: Output): Promise<ExitCode> {
  const isEmpty = response.statusCode === 204;
  if (isEmpty || !out) await pipeline(response, process.stdout, { end: false });
  else {
    // An accounting system that watches the folder must not see half a statement.
    const temporary = `${out}.${process.pid}.tmp`;
    await pipeline(response, createWriteStream(temporary, { flush: true }))
      .then(() => renameSync(temporary, out))
      .finally(() => rmSync(temporary, { force: true }));
  }
  const cursor = String(response.headers["x-cursor"]);
  if (output.json) writeJson(output, { file: isEmpty ? null : out, cursor });
  else output.error(`${isEmpty ? "No bookings. " : out ? `Wrote ${out}. ` : ""}Later bookings: --after ${cursor}`);
  return exitCodes.ok;
}
