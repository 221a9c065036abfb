/** Banks pay through a netting group of real processes, under faults. Each scenario builds on the first. */
import { randomUUID } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { pino } from "pino";
import { expect } from "vitest";
import { uuidToBytes } from "../../../gateway/iso20022/uetr.ts";
import { connectWriter } from "../../../gateway/netting/replica-link.ts";
import { openFeed, openSubmission } from "../../../gateway/testing/grpc-client.ts";
import { startWebhookServer } from "../../../gateway/testing/webhook-server.ts";
import { keyFileSigner } from "../../../lib/keys/hybrid.ts";
import { developmentProver } from "../../../netting/testing/development-prover.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  buildMessage,
  creditTransfer,
  messageIdHash,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { decodeRange } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { newestEpoch } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { tokenOf } from "../../../protocol/netting/fence.ts";
import { lastCycle } from "../../../protocol/netting/group.ts";
import { Feed } from "../../../protocol/proto/gateway/v1/gateway_pb.js";
import { scenario, step, useCleanup } from "../../../testkit/scenario.ts";
import { banks, openingBalance } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { fileOf, type Payment, payment, prefunding, statusPath, writerPort } from "./netting-swarm.ts";
import { A, agent, B, C, clients, group, replica, swarm, useRunningGroup } from "./running-group.ts";

const defer = useCleanup();
const pushed: unknown[] = [];
const hook = await startWebhookServer(({ headers }) => pushed.push(headers["x-message-id"]) && 200);
defer(hook.close);
// Only the first bank states its sums, so its writer signs a running total through all the faults below.
const accounts = { [banks[A]!]: { perDayLimit: "2000000000.00" } };
useRunningGroup(await developmentProver(), [{ bic: banks[B], webhook: { url: hook.url } }], accounts);

const centsOf = ({ amount }: Payment) => BigInt(amount.replace(".", ""));
/** What must have settled, by debtor. */
const paid: Payment[][] = [[], [], []];
const first = [payment(B, "48271936.17"), payment(C, "37195428.63")] as const;
const ordinary = payment(B, "59382714.29");
/** From the first bank to the second. */
const paidOpenly = [ordinary];
const currentToken = async () => tokenOf((await group.state()).members[A]!.writer?.fence);

async function pay(from: 0 | 1 | 2, payments: readonly Payment[], client = clients[from]): Promise<string> {
  const file = fileOf(from, payments);
  expect(await client.pay(file)).toBe(payments.map(() => "ACSP").join(" "));
  paid[from]!.push(...payments);
  return file;
}

async function settle(entries: number) {
  await agent.holds(entries);
  const next = lastCycle(await group.state()) + 1;
  agent.cutOff();
  const settled = await agent.until("cycle-settled", next);
  // Metrics are cached, so the next wait could otherwise count this cycle's entries.
  await agent.holds(0);
  return settled;
}

/** Submits an ordinary payment of the first bank, as a validator that withheld it could. Returns its receipt's name. */
async function submitWithheld(one: Payment, fencingToken: number) {
  const { settlement } = swarm.validator(0);
  const { chainId, expiryWindow } = await settlement.getDirectory({});
  const [uetr, record] = [uuidToBytes(one.uetr), new Uint8Array(recordLength)];
  const valueDate = Number(new Date().toISOString().slice(0, 10).replaceAll("-", ""));
  const transfer = { debtor: A, creditor: banks.indexOf(one.creditorAgent), amount: Number(centsOf(one)) };
  writeRecord(record, 0, { ...transfer, uetr, currency: 978, valueDate, commitment: new Uint8Array(24) });
  const fields = {
    ...{ kind: creditTransfer, institution: A, zone: 0, atomic: false, fencingToken, privateRoot: new Uint8Array(32) },
    messageIdHash: messageIdHash(randomUUID()),
    chainId: toHex(chainId) as Digest,
    // The longest that any gateway can be configured for.
    expiry: Date.now() + Math.floor(0.9 * Number(expiryWindow)),
  };
  const { sign } = keyFileSigner((await swarm.seeds()).get(banks[A]!)!);
  const { height } = await settlement.getNetting({});
  await settlement.submit({ message: buildMessage(fields, record, sign) });
  // A fenced message has no outcome, so only its block shows the receipt.
  return eventually(async () => {
    const range = decodeRange((await settlement.getBlockRange({ fromHeight: height })).range);
    const messages = range.kind === "ok" ? range.value.blocks.flatMap((block) => block.messages) : [];
    const executed = messages.find(({ signed }) => toHex(signed.header.messageIdHash) === toHex(fields.messageIdHash));
    expect(executed).toBeDefined();
    return receiptOf(executed!.codes[0]!)?.name;
  });
}

/** Each payment has moved its money once, and has one delivery and one final report. */
const expectExactlyOnce = () =>
  eventually(async () => {
    for (const [bank, sent] of paid.entries()) {
      const received = paid.flat().filter(({ creditorAgent }) => creditorAgent === banks[bank]);
      const sum = (all: readonly Payment[]) => all.reduce((total, one) => total + centsOf(one), 0n);
      const openly = [-sum(paidOpenly), sum(paidOpenly), 0n][bank]!;
      expect((await group.account(bank)).balance).toBe(BigInt(openingBalance) + sum(received) - sum(sent) + openly);
      for (const [kind, wanted, text] of [
        ["pacs.008", received, "Erika Mustermann"],
        ["pacs.002", sent, "ACSC"],
      ] as const) {
        const listed = (await clients[bank]!.feed(kind)).flatMap(({ uetrs, xml }) => (xml.includes(text) ? uetrs : []));
        expect(listed.sort(), `${kind} of bank ${bank}`).toEqual(wanted.map(({ uetr }) => uetr).sort());
      }
    }
  });

const firstCycle = step("a co-signed cycle settles HTTP and gRPC payments, with feeds and webhooks", async () => {
  await clients[B].bank.startWebhook(["netting"]);
  const file = await pay(A, first, replica);
  await pay(B, [payment(C, "11.00")]);
  const session = connect(`https://localhost:${swarm.gateway(A).port("grpc")}`, clients[A].bank.tls);
  const streamed = payment(B, "3.00");
  expect((await openSubmission(session).ask({ id: "1", xml: fileOf(A, [streamed]) })).xml).toContain("<TxSts>ACSP");
  paid[A]!.push(streamed);
  expect(await replica.pay(fileOf(A, [ordinary], "ordinary"))).toBe("ACSC");
  expect(await clients[A].pay(file)).toBe("ACSP ACSP");
  expect(await replica.pay(fileOf(A, first))).toBe("DUPL DUPL");
  expect(await replica.pay(fileOf(A, first, "ordinary"))).toBe("400");

  expect(await settle(4)).toMatchObject({ entries: 4, proven: false });
  await expectExactlyOnce();
  expect(await replica.pay(file)).toBe("ACSC ACSC");
  expect((await replica.bank.send(statusPath(file))).body).toContain("ACSC");
  expect(await clients[B].status(first[0])).toBe("ACSC");
  expect(await clients[C].status(first[0])).toBe("404");
  expect((await openFeed(session, Feed.NETTING).next()).entries[0]?.uetrs).toEqual(first.map(({ uetr }) => uetr));
  session.destroy();
  await eventually(async () => expect(pushed).toContain((await clients[B].feed("pacs.008"))[0]!.messageId));
});

scenario("debtor and creditor get a proof that verifies offline, and only for that payment", async () => {
  await firstCycle();
  const verify = (proof: string) => {
    group.save("proof.json", proof);
    return group.run(`swarm netting verify proof.json --genesis ${swarm.view.layout.genesis}`);
  };
  const path = `/payments/${first[0].uetr}/netting-proof`;
  const [sent, received] = [await replica.bank.send(path), await clients[B].bank.send(path)];
  expect(JSON.parse(received.body).inclusion).toEqual(JSON.parse(sent.body).inclusion);
  expect(await verify(received.body)).toContain(first[0].uetr);
  await expect(verify(sent.body.replace(first[0].uetr, first[1].uetr))).rejects.toHaveProperty("cause.code", 1);
  expect((await clients[C].bank.send(path)).status).toBe(404);
  const fromEpoch = (epoch: number) => `${path}?from-epoch=${epoch}`;
  expect(JSON.parse((await replica.bank.send(fromEpoch(newestEpoch))).body).cycle.handovers).toEqual([]);
  await eventually(async () => expect((await replica.bank.request(fromEpoch(999))).body).toContain("from epoch 999"));
});

scenario("duplicates are refused across cycles and routes, and so is what the group cannot settle", async () => {
  await firstCycle();
  const { pay: send } = replica;
  for (const route of ["netted", "ordinary"] as const) expect(await send(fileOf(A, first, route))).toBe("DU03 DU03");
  expect(await send(fileOf(A, [ordinary]))).toBe("DU03");
  expect(await send(fileOf(A, [{ ...first[0], date: "2020-01-01" }], "ordinary"))).toBe("DU03");
  expect(await send(fileOf(A, [payment(B, "600000000.00"), payment(B, "1000000000.01")]))).toBe("AM04 AM14");
  expect(await send(fileOf(A, [payment(B, "1.00")]).replace("NG/retail", "NG/retial"))).toBe("AG01");
  // A copy with a later date would outlive the id that makes the rejection final.
  const uncovered = fileOf(A, [{ ...payment(B, "600000000.00"), date: new Date().toISOString().slice(0, 10) }]);
  const later = new Date(Date.now() + 5 * 86_400_000).toISOString().slice(0, 10);
  expect([await send(uncovered), await send(uncovered.replace(/(?<=SttlmDt>)\d[^<]*/g, later))]).toEqual([
    "AM04",
    "400",
  ]);

  const closed = new AbortController();
  defer(() => closed.abort());
  const link = { tls: swarm.tlsFiles, tokenOf: () => "0".repeat(64), log: pino(), signal: closed.signal };
  const withoutKey = connectWriter(link, `https://127.0.0.1:${writerPort(A)}`)(banks[A]!);
  await expect(withoutKey.readFeed({ after: "0" })).rejects.toThrow("another key of the bank");
});

scenario("an ordinary payment that no writer has seen does not settle beside its netted copy", async () => {
  await firstCycle();
  const twice = payment(B, "4.00");
  await pay(A, [twice]);
  expect(await submitWithheld(twice, 0)).toBe("fenced");
  await settle(1);
  await expectExactlyOnce();
});

scenario("a proven cycle settles with one bank down", async () => {
  await firstCycle();
  await pay(A, [payment(B, "5.00")]);
  await pay(C, [payment(A, "7.00"), payment(B, "1.25")]);
  await agent.holds(3);
  await swarm.gateway(A).hold();
  expect(await settle(3)).toMatchObject({ entries: 3, proven: true });
  await eventually(async () => {
    const { positions } = (await group.state()).cycles.at(-1)!;
    expect(positions.map(({ net }) => net)).toEqual([200, 625, -825]);
    expect(positions.map((each) => each.paid)).toEqual([500, undefined, undefined]);
  });
  await clients[C].reaches(paid[C]![0]!, "ACSC");
  // Without the writer, its bank's other gateway can rule out no duplicate.
  expect((await replica.bank.request("/iso20022", { body: fileOf(A, first, "ordinary") })).status).toBe(503);
  expect((await replica.bank.request(`/payments/${first[0].uetr}`)).status).toBe(503);
  expect(await replica.status(ordinary)).toBe("ACSC");
  await swarm.gateway(A).release();
  await expectExactlyOnce();
});

scenario("the agent is killed in mid-cycle, and no payment is lost or repeated", async () => {
  await firstCycle();
  // The running agent would prove for a while, because a member did not sign.
  await agent.pod.hold("SIGTERM");
  await agent.start();
  for (const event of ["cycle-proposed", "cycle-submitted"]) {
    for (const from of [A, B, C]) await pay(from, [payment((from + 1) % 3, `${from + 1}.10`)]);
    await agent.holds(3);
    const next = lastCycle(await group.state()) + 1;
    // A member that cannot sign keeps the proposal open. A submitted cycle may settle at any moment.
    const staysOpen = event === "cycle-proposed";
    if (staysOpen) swarm.gateway(C).signal("SIGSTOP");
    agent.cutOff();
    await agent.until(event, next);
    await agent.pod.hold();
    swarm.gateway(C).signal("SIGCONT");
    if (staysOpen) expect(lastCycle(await group.state())).toBe(next - 1);
    await pay(B, [payment(A, "0.40")]);
    await agent.start(1);
    await expectExactlyOnce();
    await agent.pod.hold("SIGTERM");
    await agent.start();
  }
});

/** Copies the first writer's volume. Returns the function that starts the writer with that copy. */
async function backUpWriter() {
  const writer = swarm.gateway(A);
  const copy = mkdtempSync(join(swarm.directory, "copy-"));
  await writer.hold();
  cpSync(writer.volume(), copy, { recursive: true });
  await writer.release();
  return () => writer.replaceVolume(copy);
}

scenario("a writer with an old copy of its volume pays nothing twice", async () => {
  await firstCycle();
  const restore = await backUpWriter();
  const [settled, open] = [payment(B, "21.00"), payment(C, "22.00")];
  await pay(A, [settled]);
  await settle(1);
  await pay(A, [open]);
  await agent.holds(1);
  await restore();
  expect(await replica.pay(fileOf(A, [open], "ordinary"))).toBe("400");
  expect(await replica.pay(fileOf(A, [settled, open]))).toBe("DU03 DUPL");
  await settle(1);
  await expectExactlyOnce();
});

scenario("nor does it if the agent is down, and holds a payment that the copy lacks", async () => {
  await firstCycle();
  const restore = await backUpWriter();
  const [forgotten, reserved] = [payment(B, "23.00"), payment(B, "24.00")];
  expect(await replica.pay(fileOf(A, [forgotten]))).toBe("ACSP");
  await agent.holds(1);
  const token = await currentToken();
  await agent.pod.hold("SIGTERM");
  await restore();
  // This gateway signs as the delegate.
  expect(await replica.pay(fileOf(A, [forgotten], "ordinary"))).toBe("ACSC");
  paidOpenly.push(forgotten);
  await agent.start();
  await pay(A, [reserved]);
  expect(await submitWithheld(reserved, token)).toBe("fenced");
  await settle(1);
  await expectExactlyOnce();
});

scenario("a writer without its volume rebuilds more cycles than the chain's state keeps", async () => {
  await firstCycle();
  while ((await group.state()).cycles[0]!.cycle < 3) {
    await pay(A, [payment(C, "0.01")]);
    await settle(1);
  }
  const idsOf = async () => (await clients[A].feed("pacs.008")).map(({ messageId }) => messageId).sort();
  const [delivered, token] = [await idsOf(), await currentToken()];
  await agent.pod.hold("SIGTERM");
  await swarm.gateway(A).replaceVolume();
  await eventually(async () => {
    const refused = await replica.bank.request("/iso20022", { body: fileOf(A, first, "ordinary") });
    expect(refused).toMatchObject({ status: 503, body: expect.stringContaining("rebuilding cycle 1 ") });
  });
  await agent.start();
  for (const route of ["ordinary", "netted"] as const)
    expect(await replica.pay(fileOf(A, first, route))).toBe("DU03 DU03");
  const reserved = payment(B, "9.99");
  await pay(A, [reserved]);
  expect(await submitWithheld(reserved, token)).toBe("fenced");
  await settle(1);
  await expectExactlyOnce();
  expect(await idsOf()).toEqual(delivered);
});

scenario("prefunded money returns if the agent never does", async () => {
  await firstCycle();
  const stranded = payment(A, "77.00");
  expect(await clients[B].pay(fileOf(B, [stranded]))).toBe("ACSP");
  await agent.holds(1);
  await agent.pod.hold();
  expect(await clients[B].status(stranded)).toBe("ACSP");
  expect((await group.account(B)).held).toBeGreaterThan(prefunding);
  await group.order(B, "notice retail all");
  await clients[B].reaches(stranded, "AB03");
  await eventually(async () => expect((await group.account(B)).held).toBe(0n));
  await expectExactlyOnce();
  await eventually(async () =>
    expect((await clients[B].feed("pacs.002")).at(-1)).toMatchObject({
      uetrs: [stranded.uetr],
      xml: expect.stringContaining("AB03"),
    }),
  );
  expect(await clients[B].pay(fileOf(B, [stranded], "ordinary"))).toBe("ACSC");
  expect(await clients[B].status(stranded)).toBe("ACSC");
});

scenario("no single amount or UETR is on a validator's disk, and no customer on the agent's", async () => {
  await firstCycle();
  const volumes = {
    validators: swarm.validators().map((each) => each.volume()),
    writer: swarm.gateway(A).volume(),
    agent: agent.pod.volume(),
  };
  await swarm.close();
  const read = (folder: string) =>
    readdirSync(folder, { recursive: true, withFileTypes: true }).flatMap((entry) =>
      entry.isFile() ? readFileSync(join(entry.parentPath, entry.name)) : [],
    );
  const has = (files: readonly Buffer[], forms: readonly (string | Buffer)[]) =>
    files.some((file) => forms.some((form) => file.includes(form)));
  const uetrForms = ({ uetr }: Payment) => [uetr, Buffer.from(uetr.replaceAll("-", ""), "hex")];
  function amountForms(one: Payment) {
    const bigEndian = Buffer.from(centsOf(one).toString(16).padStart(12, "0"), "hex");
    const float = Buffer.from(Float64Array.of(Number(centsOf(one))).buffer);
    return [one.amount, `${centsOf(one)}`, bigEndian, Buffer.from(bigEndian).reverse(), float];
  }
  for (const files of volumes.validators.map(read)) {
    // The same search finds the ordinary payment.
    for (const formsOf of [amountForms, uetrForms])
      expect([ordinary, ...first].map((one) => has(files, formsOf(one)))).toEqual([true, false, false]);
  }
  const customer = ["Erika Mustermann", ...first.flatMap(uetrForms)];
  expect([has(read(volumes.writer), customer), has(read(volumes.agent), customer)]).toEqual([true, false]);
});
