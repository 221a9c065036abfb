import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { checkMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { outboxHash } from "../../protocol/ledger/state/links/state.ts";
import { banksAt, bicOf, LinkedChains } from "../../protocol/ledger/testing/linked-chains.ts";
import * as proto from "../../protocol/proto/validator/v1/validator_pb.js";
import { createDirection } from "./direction.ts";
import { createRelayMonitor } from "./monitor.ts";
import { askAnyOf, type Source } from "./validators.ts";

const { signal } = new AbortController();
const accepted = create(proto.SubmitResponseSchema, { outcome: proto.SubmitResponse_Outcome.ACCEPTED });

/** Relays from the hub to p1, between real ledgers. `lies`: what each chain's validator does instead. */
function setUp() {
  const chains = new LinkedChains(["p1"], banksAt(["p1"], 100));
  const receipts: string[] = [];
  const lies: Record<string, Partial<Source["settlement"]>> = {};
  const honest = (name: string): Source["settlement"] => ({
    requestBlocks: async () => create(proto.RequestBlocksResponseSchema),
    async getLinks() {
      const { chainId, links } = chains.ledger(name).state;
      return create(proto.GetLinksResponseSchema, { chainId, links: canonicalJson(links), relayIntervalMs: 1_000 });
    },
    async getPacket({ knownOutbox }) {
      const isKnown = knownOutbox === toHex(outboxHash(chains.ledger(name).state.links!.all[0]!.outbox));
      return create(proto.GetPacketResponseSchema, isKnown ? {} : { message: chains.packet(name, "p1").bytes });
    },
    async submit({ message }) {
      receipts.push(...chains.execute(name, [unwrap(checkMessage(message!))]));
      return accepted;
    },
  });
  const ask = (name: string) => {
    const source = () => ({ name, settlement: { ...honest(name), ...lies[name] } });
    return ((call) => askAnyOf([source()], signal)(call)) satisfies ReturnType<typeof askAnyOf>;
  };
  let now = 0;
  const monitor = createRelayMonitor("p1", { warn() {} }).fromHub;
  const round = createDirection({ name: "p1", sender: ask("hub"), receiver: ask("p1"), monitor, now: () => now });
  async function run(ms: number): Promise<void> {
    for (const end = now + ms; now < end; now += 500) {
      chains.execute("hub");
      await round();
    }
  }
  const suspend = () => chains.govern("hub", { kind: "suspend-institution", bic: bicOf(0) });
  const isSuspended = () => chains.ledger("p1").state.institutions[0]!.suspended;
  return { chains, receipts, lies, run, suspend, isSuspended };
}

test("an idle link carries only heartbeats, and a change goes in the next round", async () => {
  const { receipts, run, suspend, isSuspended } = setUp();
  await run(17_000);
  expect(receipts).toEqual(["packet-taken", "packet-taken"]);
  suspend();
  await run(500);
  expect(isSuspended()).toBe(true);
});

test("a packet that a validator accepts and drops is sent again", async () => {
  const { lies, run, suspend, isSuspended } = setUp();
  suspend();
  lies["p1"] = { submit: async () => accepted };
  await run(500);
  expect(isSuspended()).toBeFalsy();
  delete lies["p1"];
  await run(2_000);
  expect(isSuspended()).toBe(true);
});

test("an old packet under a new outbox's hash hides no change", async () => {
  const { chains, lies, run, suspend, isSuspended } = setUp();
  chains.execute("hub");
  const message = chains.packet("hub", "p1").bytes;
  suspend();
  const outbox = toHex(outboxHash(chains.ledger("hub").state.links!.all[0]!.outbox));
  lies["hub"] = { getPacket: async () => create(proto.GetPacketResponseSchema, { message, outbox }) };
  await run(1_000);
  expect(isSuspended()).toBeFalsy();
  delete lies["hub"];
  await run(500);
  expect(isSuspended()).toBe(true);
});

test("a restored sender that has no packet for the trusted epoch is named as the reason", async () => {
  const { chains, lies, run } = setUp();
  chains.checkpoint("hub")();
  lies["hub"] = { getPacket: () => Promise.reject(new Error("unavailable")) };
  await expect(run(500)).rejects.toThrow("after a restore, run swarm link renew");
});

test("one validator cannot make a stale link look current", () => {
  const { toHub } = createRelayMonitor("p1", { warn() {} });
  expect(toHub.status().state).toBe("Unknown");
  toHub.read("a", { time: Date.now() - 90_000 });
  toHub.read("liar", { time: Date.now() });
  expect(toHub.status()).toMatchObject({ state: "Stale", ageSeconds: 90 });
  toHub.read("a", { time: Date.now(), withheld: true });
  expect(toHub.status().state).toBe("Withheld");
});
