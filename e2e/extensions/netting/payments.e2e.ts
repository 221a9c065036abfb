/** Banks pay through a netting group of real processes, under faults. Each scenario builds on those before it. */

import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { pino } from "pino";
import { beforeAll, expect } from "vitest";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { connectWriter } from "../../../gateway/netting/replica-link.ts";
import { openFeed, openSubmission } from "../../../gateway/testing/grpc-client.ts";
import { startWebhookServer } from "../../../gateway/testing/webhook-server.ts";
import { developmentProver } from "../../../netting/testing/development-prover.ts";
import { newestEpoch } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { tokenOf } from "../../../protocol/netting/fence.ts";
import { Feed } from "../../../protocol/proto/gateway/v1/gateway_pb.js";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { openingBalance } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { bics, eventually, fileOf, payment, prefunding, startNettingSwarm } from "./netting-swarm.ts";

const directory = useLogDirectory("netting-payments-");
const defer = useCleanup();
const [A, B, C] = [0, 1, 2] as const;
let swarm: Awaited<ReturnType<typeof startNettingSwarm>>;
let agent: Awaited<ReturnType<typeof swarm.startAgent>>;
const pushed: unknown[] = [];
const onRequest = { cycleSeconds: 86_400, coSignSeconds: 5 };

beforeAll(async () => {
  const hook = await startWebhookServer(({ headers }) => pushed.push(headers["x-message-id"]) && 200);
  defer(hook.close);
  const webhookOf = (bic: string) => (bic === bics[B] ? { url: hook.url } : undefined);
  swarm = await startNettingSwarm(directory, 22_000, defer, await developmentProver(), webhookOf);
  agent = await swarm.startAgent(onRequest);
});

type Payment = ReturnType<typeof payment>;
const centsOf = ({ amount }: Payment) => BigInt(amount.replace(".", ""));
/** What must have settled, by debtor. */
const paid: Payment[][] = [[], [], []];
const first = [payment(B, "48271936.17"), payment(C, "37195428.63")] as const;
const ordinary = payment(B, "59382714.29");
/** From the first bank to the second. */
const paidOpenly = [ordinary];
const currentToken = async () => tokenOf((await swarm.state()).members[A]!.writer?.fence);

async function pay(from: 0 | 1 | 2, payments: readonly Payment[], client = swarm.clients[from]): Promise<string> {
  const file = fileOf(from, payments);
  expect(await client.pay(file)).toBe(payments.map(() => "ACSP").join(" "));
  paid[from]!.push(...payments);
  return file;
}

async function settle(entries: number) {
  await swarm.agentHolds(entries);
  const last = (await swarm.state()).cycles.at(-1)?.cycle ?? 0;
  agent.cutOff();
  return agent.until("cycle-settled", ({ cycle }) => cycle === last + 1);
}

const feedOf = async (bank: number, kind: string) =>
  (await Array.fromAsync(swarm.clients[bank]!.feed())).filter((entry) => entry.kind === kind);

/** Each payment has moved its money once, and has one delivery and one final report. */
const expectExactlyOnce = () =>
  eventually(async () => {
    for (const [bank, sent] of paid.entries()) {
      const received = paid.flat().filter(({ creditorAgent }) => creditorAgent === bics[bank]);
      const sum = (all: readonly Payment[]) => all.reduce((total, one) => total + centsOf(one), 0n);
      const openly = [-sum(paidOpenly), sum(paidOpenly), 0n][bank]!;
      expect((await swarm.account(bank)).balance).toBe(BigInt(openingBalance) + sum(received) - sum(sent) + openly);
      for (const [kind, wanted, text] of [
        ["pacs.008", received, "Erika Mustermann"],
        ["pacs.002", sent, "ACSC"],
      ] as const) {
        const listed = (await feedOf(bank, kind)).flatMap(({ uetrs, xml }) => (xml.includes(text) ? uetrs : []));
        expect(listed.sort(), `${kind} of bank ${bank}`).toEqual(wanted.map(({ uetr }) => uetr).sort());
      }
    }
  });

scenario("a co-signed cycle settles payments from HTTP and gRPC, with reports, deliveries and webhooks", async () => {
  const file = await pay(A, first, swarm.replica);
  await pay(B, [payment(C, "11.00")]);
  const { gateway, ca, certificates } = swarm.target;
  const session = connect(`https://127.0.0.1:${gateway.grpc}`, { ca, ...certificates.payer });
  const streamed = payment(B, "3.00");
  expect((await openSubmission(session).ask({ id: "1", xml: fileOf(A, [streamed]) })).xml).toContain("<TxSts>ACSP");
  paid[A]!.push(streamed);
  expect(await swarm.replica.pay(fileOf(A, [ordinary], "ordinary"))).toBe("ACTC");
  expect(await swarm.clients[A].pay(file)).toBe("ACSP ACSP");
  expect(await swarm.replica.pay(fileOf(A, first))).toBe("DUPL DUPL");
  expect(await swarm.replica.pay(fileOf(A, first, "ordinary"))).toBe("422");

  expect(await settle(4)).toMatchObject({ entries: 4, proven: false });
  await expectExactlyOnce();
  expect(await swarm.replica.pay(file)).toBe("ACSC ACSC");
  expect((await swarm.replica.ask(`/messages/${/<MsgId>([^<]+)/.exec(file)![1]}`)).body).toContain('"ACSC"');
  expect(await swarm.clients[B].status(first[0])).toBe("ACSC");
  expect(await swarm.clients[C].status(first[0])).toBe("404");
  expect((await openFeed(session, Feed.NETTING).next()).entries[0]?.uetrs).toEqual(first.map(({ uetr }) => uetr));
  session.destroy();
  await eventually(async () => expect(pushed).toContain((await feedOf(B, "pacs.008"))[0]!.messageId));
});

scenario("debtor and creditor get a proof that verifies offline, and only for that payment", async () => {
  using home = createHome();
  writeFileSync(join(home.path, "genesis.json"), swarm.genesis);
  const verify = (proof: string) => {
    writeFileSync(join(home.path, "proof.json"), proof);
    return home.run("netting verify proof.json --genesis genesis.json".split(" "));
  };
  const path = `/payments/${first[0].uetr}/netting-proof`;
  const [sent, received] = [await swarm.replica.ask(path), await swarm.clients[B].ask(path)];
  expect(JSON.parse(received.body).inclusion).toEqual(JSON.parse(sent.body).inclusion);
  expect(await verify(received.body)).toMatchObject({ code: 0, out: expect.stringContaining(first[0].uetr) });
  expect((await verify(sent.body.replace(first[0].uetr, first[1].uetr))).code).toBe(1);
  expect((await swarm.clients[C].ask(path)).status).toBe(404);
  const fromEpoch = (epoch: number) => `${path}?from-epoch=${epoch}`;
  expect(JSON.parse((await swarm.replica.ask(fromEpoch(newestEpoch))).body).cycle.handovers).toEqual([]);
  await eventually(async () => expect((await swarm.replica.send(fromEpoch(999))).body).toContain("from epoch 999"));
});

scenario("duplicates are refused across cycles and routes, and so is what the group cannot settle", async () => {
  const { pay: send } = swarm.replica;
  for (const route of ["netted", "ordinary"] as const) expect(await send(fileOf(A, first, route))).toBe("DU03 DU03");
  expect(await send(fileOf(A, [ordinary]))).toBe("DU03");
  expect(await send(fileOf(A, [{ ...first[0], date: "2020-01-01" }], "ordinary"))).toBe("DU03");
  expect(await send(fileOf(A, [payment(B, "600000000.00"), payment(B, "1000000000.01")]))).toBe("AM04 AM14");
  expect(await send(fileOf(A, [payment(B, "1.00")]).replace("NG/retail", "NG/retial"))).toBe("AG01");

  const closed = new AbortController();
  defer(() => closed.abort());
  const link = { tls: swarm.tls, tokenOf: () => "0".repeat(64), log: pino(), signal: closed.signal };
  const withoutKey = connectWriter(link, `https://127.0.0.1:${swarm.writerPort}`)(bics[A]!);
  await expect(withoutKey.readFeed({ after: "0" })).rejects.toThrow("another key of the bank");
});

scenario("an ordinary payment that no writer has seen does not settle beside its netted copy", async () => {
  const twice = payment(B, "4.00");
  await pay(A, [twice]);
  expect(await swarm.submitWithheld(twice, 0)).toBe("fenced");
  await settle(1);
  await expectExactlyOnce();
});

scenario("a proven cycle settles with one bank down", async () => {
  await pay(A, [payment(B, "5.00")]);
  await pay(C, [payment(A, "7.00"), payment(B, "1.25")]);
  await swarm.agentHolds(3);
  await swarm.gateways[A]!.kill();
  expect(await settle(3)).toMatchObject({ entries: 3, proven: true });
  await swarm.clients[C].reaches(paid[C]![0]!, "ACSC");
  // Without the writer, its bank's other gateway can rule out no duplicate.
  expect((await swarm.replica.send("/iso20022", fileOf(A, first, "ordinary"))).status).toBe(503);
  expect((await swarm.replica.send(`/payments/${first[0].uetr}`)).status).toBe(503);
  expect(await swarm.replica.status(ordinary)).toBe("ACSC");
  await swarm.gateways[A]!.start();
  await expectExactlyOnce();
});

scenario("the agent is killed in mid-cycle, and no payment is lost or repeated", async () => {
  // The running agent would prove for a while, because a member did not sign.
  await agent.stop();
  agent = await swarm.startAgent(onRequest);
  for (const event of ["cycle-proposed", "cycle-submitted"]) {
    for (const from of [A, B, C]) await pay(from, [payment((from + 1) % 3, `${from + 1}.10`)]);
    await swarm.agentHolds(3);
    const next = (await swarm.state()).cycles.at(-1)!.cycle + 1;
    agent.cutOff();
    await agent.until(event, ({ cycle }) => cycle === next);
    await agent.stop("SIGKILL");
    // A submitted cycle may settle at any moment.
    if (event === "cycle-proposed") expect((await swarm.state()).cycles.at(-1)!.cycle).toBe(next - 1);
    await pay(B, [payment(A, "0.40")]);
    agent = await swarm.startAgent({ cycleSeconds: 1 });
    await expectExactlyOnce();
    await agent.stop();
    agent = await swarm.startAgent(onRequest);
  }
});

/** Copies the first writer's volume. Returns the function that starts the writer with that copy. */
async function backUpWriter() {
  const [writer, volume, copy] = [swarm.gateways[A]!, join(directory, "gateway"), join(directory, "copy")];
  await writer.kill();
  cpSync(volume, copy, { recursive: true });
  await writer.start();
  return async () => {
    await writer.kill();
    rmSync(volume, { recursive: true });
    renameSync(copy, volume);
    await writer.start();
  };
}

scenario("a writer with an old copy of its volume pays nothing twice", async () => {
  const restore = await backUpWriter();
  const [settled, open] = [payment(B, "21.00"), payment(C, "22.00")];
  await pay(A, [settled]);
  await settle(1);
  await pay(A, [open]);
  await swarm.agentHolds(1);
  await restore();
  expect(await swarm.replica.pay(fileOf(A, [open], "ordinary"))).toBe("422");
  expect(await swarm.replica.pay(fileOf(A, [settled, open]))).toBe("DU03 DUPL");
  await settle(1);
  await expectExactlyOnce();
});

scenario("nor does it if the agent is down, and holds a payment that the copy lacks", async () => {
  const restore = await backUpWriter();
  const [forgotten, reserved] = [payment(B, "23.00"), payment(B, "24.00")];
  expect(await swarm.replica.pay(fileOf(A, [forgotten]))).toBe("ACSP");
  await swarm.agentHolds(1);
  const token = await currentToken();
  await agent.stop();
  await restore();
  // This gateway signs as the delegate.
  expect(await swarm.replica.pay(fileOf(A, [forgotten], "ordinary"))).toBe("ACTC");
  await swarm.replica.reaches(forgotten, "ACSC");
  paidOpenly.push(forgotten);
  agent = await swarm.startAgent(onRequest);
  await pay(A, [reserved]);
  expect(await swarm.submitWithheld(reserved, token)).toBe("fenced");
  await settle(1);
  await expectExactlyOnce();
});

scenario("a writer without its volume rebuilds more cycles than the chain's state keeps", async () => {
  while ((await swarm.state()).cycles[0]!.cycle < 3) {
    await pay(A, [payment(C, "0.01")]);
    await settle(1);
  }
  const idsOf = async () => (await feedOf(A, "pacs.008")).map(({ messageId }) => messageId).sort();
  const [delivered, token] = [await idsOf(), await currentToken()];
  await agent.stop();
  await swarm.gateways[A]!.replaceVolume();
  await eventually(async () => {
    const refused = await swarm.replica.send("/iso20022", fileOf(A, first, "ordinary"));
    expect(refused).toMatchObject({ status: 503, body: expect.stringContaining("rebuilding cycle 1 ") });
  });
  agent = await swarm.startAgent(onRequest);
  for (const route of ["ordinary", "netted"] as const)
    expect(await swarm.replica.pay(fileOf(A, first, route))).toBe("DU03 DU03");
  const reserved = payment(B, "9.99");
  await pay(A, [reserved]);
  expect(await swarm.submitWithheld(reserved, token)).toBe("fenced");
  await settle(1);
  await expectExactlyOnce();
  expect(await idsOf()).toEqual(delivered);
});

scenario("prefunded money returns if the agent never does", async () => {
  const stranded = payment(A, "77.00");
  expect(await swarm.clients[B].pay(fileOf(B, [stranded]))).toBe("ACSP");
  await swarm.agentHolds(1);
  await agent.stop("SIGKILL");
  expect(await swarm.clients[B].status(stranded)).toBe("ACSP");
  expect((await swarm.account(B)).held).toBeGreaterThan(prefunding);
  await swarm.order(B, { kind: "give-netting-notice", withdraw: 2 * prefunding });
  await swarm.clients[B].reaches(stranded, "AB03");
  await eventually(async () => expect((await swarm.account(B)).held).toBe(0n));
  await expectExactlyOnce();
  expect((await feedOf(B, "pacs.002")).at(-1)).toMatchObject({
    uetrs: [stranded.uetr],
    xml: expect.stringContaining("AB03"),
  });
  expect(await swarm.clients[B].pay(fileOf(B, [stranded], "ordinary"))).toBe("ACTC");
  await swarm.clients[B].reaches(stranded, "ACSC");
});

scenario("no single amount or UETR is on a validator's disk, and no customer on the agent's", async () => {
  await swarm.close();
  const read = (folder: string) =>
    readdirSync(join(directory, folder), { recursive: true, withFileTypes: true }).flatMap((entry) =>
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
  for (const { id } of JSON.parse(swarm.genesis).members) {
    const files = read(id);
    // The same search finds the ordinary payment.
    for (const formsOf of [amountForms, uetrForms])
      expect([ordinary, ...first].map((one) => has(files, formsOf(one)))).toEqual([true, false, false]);
  }
  const customer = ["Erika Mustermann", ...first.flatMap(uetrForms)];
  expect([has(read("gateway"), customer), has(read("agent"), customer)]).toEqual([true, false]);
});
