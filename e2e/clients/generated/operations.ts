/** A call of every operation, and one for each kind of error. */
import { randomUUID } from "node:crypto";
import { expect } from "vitest";
import type { FeedEntry } from "../../../testkit/bank/connection.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import type { Parameters } from "./driver.ts";
import { order } from "./swarm.ts";

/** `caller`: a BIC, or `officer` for Singapore's desk. */
type Row = readonly [caller: string, operation: string, parameters: Parameters, status: number];

async function holdForReview(swarm: Swarm) {
  const { body, uetr, messageId } = order({ debtorAgent: singapore, creditorAgent: newYork });
  expect((await swarm.bank(singapore).post(body, "?wait=30")).body).toContain("PDNG");
  const { payments } = await swarm.bank(singapore).get(`/payments/${uetr}`);
  return { id: payments[0].pendingId as string, messageId };
}

/** Returns what a webhook's `entryPath` would say of a single payment to Stockholm. */
async function locateEntry(swarm: Swarm): Promise<Parameters> {
  const { entries } = await swarm.bank(stockholm).get(`/institutions/${stockholm}/feed?limit=5`);
  const { cursor, messageId }: FeedEntry = entries.find(({ uetrs }: FeedEntry) => uetrs.length === 1);
  const from = cursor.replace(/\d+$/, (place) => String(Number(place) - 1));
  return { bic: stockholm, messageId, feed: "feed", from };
}

/** The rows build on each other. Payments that nobody awaits go to New York, whose feed no scenario counts. */
export async function prepareCalls(swarm: Swarm): Promise<readonly Row[]> {
  const [released, rejected] = await Promise.all([holdForReview(swarm), holdForReview(swarm)]);
  const { body, uetr, messageId } = order();
  const orderLiquidityRequest = { id: messageId, createdAt: new Date(), urgentReservation: "1.00", floor: "none" };
  return [
    [frankfurt, "submitFile", { body, wait: 30 }, 200],
    [frankfurt, "submitFile", { body: order({ creditorAgent: newYork }).body, prefer: "respond-async" }, 202],
    [frankfurt, "withdrawFile", { body }, 200],
    [frankfurt, "getFileStatus", { messageId }, 200],
    [frankfurt, "getPaymentStatus", { uetr }, 200],
    [stockholm, "getPaymentStatus", { uetr }, 200],
    [frankfurt, "getFileStatusDocument", { messageId }, 200],
    [frankfurt, "getPaymentStatusDocument", { uetr }, 200],
    [frankfurt, "findPayments", { reference: uetr, amount: "100.00", direction: "sent" }, 200],
    [singapore, "listPendingPayments", {}, 200],
    [stockholm, "listRecalls", { direction: "received" }, 200],
    [stockholm, "readFeed", { bic: stockholm, limit: 3 }, 200],
    [frankfurt, "readReports", { bic: frankfurt, limit: 3 }, 200],
    [stockholm, "readRequests", { bic: stockholm }, 200],
    [stockholm, "readNetting", { bic: stockholm }, 200],
    [stockholm, "getEntry", await locateEntry(swarm), 200],
    [singapore, "getWebhook", { bic: singapore }, 200],
    [singapore, "replayWebhook", { bic: singapore, feed: "reports", from: "0" }, 202],
    [stockholm, "orderLiquidity", { currency: "USD", orderLiquidityRequest }, 200],
    [stockholm, "listAccounts", {}, 200],
    [stockholm, "getStatement", { currency: "USD" }, 200],
    [stockholm, "getIntradayReport", { currency: "USD" }, 200],
    [stockholm, "getNotifications", { currency: "USD", from: "0" }, 200],
    [stockholm, "getNotifications", { currency: "USD" }, 204],
    [stockholm, "listInstitutions", {}, 200],
    [stockholm, "getCaller", {}, 200],
    [stockholm, "getPolicy", { bic: stockholm }, 200],
    ["officer", "listHolds", {}, 200],
    ["officer", "listVerdicts", { messageId: released.messageId }, 200],
    ["officer", "releaseHold", { id: released.id }, 200],
    ["officer", "rejectHold", { id: rejected.id }, 200],
    ["officer", "getHoldDecision", { id: released.id }, 200],
    ["officer", "getScreenedParticipants", {}, 200],
    [stockholm, "getLiveness", {}, 200],
    [stockholm, "getReadiness", {}, 200],
    [stockholm, "getReference", {}, 200],
    [stockholm, "getOpenApi", {}, 200],

    [frankfurt, "submitFile", { body: order({ creditorIban: "SE0050000000058398257466" }).body }, 422],
    [frankfurt, "withdrawFile", { body: order().body }, 422],
    [frankfurt, "submitFile", { body: "<Letter/>" }, 400],
    [stockholm, "relayOrder", { bic: stockholm, body: "no order" }, 400],
    // No caller here has the role. The results of the first four have the types of the desk's.
    [frankfurt, "listApprovals", {}, 403],
    [frankfurt, "getEntryDecision", { id: released.id }, 403],
    [frankfurt, "approveEntry", { id: released.id }, 403],
    [frankfurt, "rejectEntry", { id: released.id }, 403],
    [frankfurt, "approveFile", { messageId, "up-to-block": 1 }, 403],
    [frankfurt, "rejectFile", { messageId }, 403],
    [frankfurt, "getPaymentStatus", { uetr: randomUUID() }, 404],
    [stockholm, "readFeed", { bic: stockholm, from: "no cursor" }, 400],
    [stockholm, "readFeed", { bic: frankfurt }, 403],
    [stockholm, "readFeed", { bic: stockholm, from: "00000000-1" }, 410],
    [stockholm, "getStatement", { currency: "EUR", date: "2999-01-01" }, 409],
    // This swarm has no funder.
    [stockholm, "listFundingRequests", {}, 200],
    [stockholm, "confirmFunding", { id: "0".repeat(32) }, 404],
    [stockholm, "refuseFunding", { id: "0".repeat(32) }, 404],
    // This swarm has no netting. A proof is a map, like the result of `getOpenApi`.
    [frankfurt, "getNettedProof", { uetr }, 404],
  ];
}
