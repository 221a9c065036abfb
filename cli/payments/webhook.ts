/** `swarm bank webhook` */
import type { z } from "zod";
import { askGateway } from "../client/ask-gateway.ts";
import { webhookReplaySchema, webhookStatusSchema } from "../client/gateway-responses.ts";
import type { GatewayOptions, OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { type Output, writeJson } from "../output/output.ts";
import { table } from "../output/terminal-formatting.ts";
import { runOnGateway } from "./run-on-gateway.ts";

export type ReplayOptions = GatewayOptions & { readonly feed: string; readonly from: string };

const pathOf = (bic: string) => `/institutions/${encodeURIComponent(bic)}/webhook`;

export const showWebhook = (open: OpenAccess, bic: string, options: GatewayOptions, output: Output) =>
  runOnGateway(open, { ...options, as: bic }, output, async (gateway) => {
    const status = await askGateway({ gateway, bic }, "GET", pathOf(bic), webhookStatusSchema);
    if (output.json) return writeJson(output, status);
    for (const line of formatStatus(status)) output.line(line);
  });

export const replayWebhook = (open: OpenAccess, bic: string, options: ReplayOptions, output: Output) =>
  runOnGateway(open, { ...options, as: bic }, output, async (gateway) => {
    const query = new URLSearchParams({ feed: options.feed, from: options.from });
    const replay = await askGateway({ gateway, bic }, "POST", `${pathOf(bic)}/replay?${query}`, webhookReplaySchema);
    if (output.json) return writeJson(output, replay);
    output.line(`The webhook of ${bic} gets the entries of \`${replay.feed}\` after ${replay.cursor}.`);
  });

function formatStatus({ feeds, lastRequestError }: z.infer<typeof webhookStatusSchema>): readonly string[] {
  const columns = ["feed", "state", "entries waiting", "since", "cursor"].map((title) => ({ title }));
  const rows = feeds.map(({ feed, state, backlog, cursor }) =>
    [feed, state, backlog?.entries, backlog?.since, cursor].map((cell) => String(cell ?? "–")),
  );
  const errors = [...feeds, { feed: "requests", lastError: lastRequestError }].flatMap(({ feed, lastError }) => {
    if (lastError === undefined) return [];
    const { time, reason, messageId, from } = lastError;
    const entry = messageId ? `, for ${messageId} from ${from}` : "";
    return `Last error of ${feed}: ${reason} at ${time}${entry}.`;
  });
  const advice = feeds.some(({ state }) => state === "stopped")
    ? ["A stopped feed needs a cursor: run `swarm bank webhook replay`."]
    : [];
  return [...table(columns, rows), ...errors, ...advice];
}
