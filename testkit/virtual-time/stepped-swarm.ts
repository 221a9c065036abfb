/**
 * What a gateway's tests run against: a real validator whose blocks the test makes, behind one lying proxy for each
 * seat. Honest seats agree, so one validator answers for all of them (docs/decisions/testing.md).
 */

import assert from "node:assert";
import { isDeepStrictEqual } from "node:util";
import { onTestFinished } from "vitest";
import { runArchiver, settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { readPrivateFields } from "../../gateway/iso20022/private-fields.ts";
import { BANKS, bankSeed, delegateSeed, testDirectory } from "../../gateway/testing/directory-fixture.ts";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { creditTransfer, messageIdHash, parseMessage, readRecord } from "../../protocol/codec/payment-message.ts";
import { idOf, type PendingPayment } from "../../protocol/codec/pending-payment.ts";
import { decodePrivatePayload } from "../../protocol/codec/private-payload.ts";
import type { GenesisDocument } from "../../protocol/ledger/state/genesis.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { decodePolicy, encodePolicy } from "../../protocol/ledger/state/institutions/policy.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { sweepIntervalMs } from "../../protocol/ledger/state/links/timing.ts";
import { newReference } from "../../protocol/ledger/testing/chain.ts";
import { type ControlledSettings, controlsFor } from "../../protocol/permitted-settings.ts";
import type { SettledBlock } from "../../validator/driver/service-interfaces.ts";
import { createMessages } from "../../validator/driver/testing/payment-messages.ts";
import { scriptedHost, startTestServer } from "../../validator/rpc/testing/servers.ts";
import { forwardTo, handlersOf, type Script, startProxy } from "./lying-proxy.ts";
import { type Backup, SteppedValidator } from "./stepped-validator.ts";
import type { Served } from "./validators.ts";

type GenesisBank = NonNullable<GenesisDocument["institutions"]>[number];

export interface SteppedOptions {
  /** Absent: `a` to `d`. Each has one unit of power, and only the last is in the residency zone `EU`. */
  readonly seats?: readonly string[];
  /** Time of genesis, ms since the Unix epoch; absent: now. */
  readonly time?: number;
  /** Changes every bank's euro account. */
  readonly euro?: Partial<NonNullable<GenesisDocument["accounts"]>[number]>;
  /** Cents a day that the delegate may sign for a bank. It may sign 1,000 euros a payment. */
  readonly delegateDayLimit?: number;
  /** By BIC: who acts for the bank at gateways. Absent: only callers without a certificate do, in development mode. */
  readonly access?: Readonly<Record<string, GenesisBank["access"]>>;
  /** By BIC: the bank's first controls. */
  readonly controls?: Readonly<Record<string, GenesisBank["controls"]>>;
  /** Number of further banks, without accounts. */
  readonly otherBanks?: number;
  /** Makes the swarm a hub. By shard: the BICs of the banks that pay there. The others pay at the hub. */
  readonly shards?: Readonly<Record<string, readonly string[]>>;
}

const signers = BANKS.map((bic) => ed25519Signer(bankSeed(bic)));
const delegate = ed25519Signer(delegateSeed);
/** Minor units. */
const openingBalance = 1e12;
/** A payment that no account covers. */
export const unfunded = { amount: "20000000000.00" };

function genesisOf(options: SteppedOptions) {
  const { time = Date.now(), euro, delegateDayLimit, otherBanks = 0, shards = {}, access, controls } = options;
  const { institutions, accounts } = testDirectory();
  const limits = [{ currency: "EUR", perPaymentLimit: 100_000, perDayLimit: delegateDayLimit }];
  const homes = new Map(Object.entries(shards).flatMap(([home, bics]) => bics.map((bic) => [bic, { home }])));
  const banks = institutions.map(({ index, bic, reachableParties }) => ({
    bic,
    key: toHex(signers[index]!.publicKey),
    reachableParties,
    ...homes.get(bic),
    ...(access?.[bic] && { access: access[bic] }),
    // A test that runs across midnight UTC must lose no payment.
    controls: { latePayments: "next-day" as const, ...controls?.[bic] },
    delegate: { key: toHex(delegate.publicKey), limits },
  }));
  const others = Array.from({ length: otherBanks }, (_, at) => `${1_000 + at}DEFFXXX`);
  return {
    time,
    institutions: [...banks, ...others.map((bic) => ({ bic, key: toHex(bankSeed(bic)) }))],
    accounts: accounts
      .toSorted((one, other) => one.index - other.index)
      .map(({ institution, currency }) => ({
        institution: BANKS[institution]!,
        currency,
        openingBalance,
        ...(currency === "EUR" && euro),
      })),
  };
}

/** True unless the message is a plain order, or a bundle of those. */
export function isAwaited(message: Uint8Array, payload: Uint8Array): boolean {
  if (Buffer.from(payload).includes('"reason":{"code"')) return true;
  const parsed = parseMessage(message);
  const isSigned = parsed.kind === "ok" && parsed.value.header.kind === creditTransfer;
  if (isSigned && readRecord(parsed.value.records, 0).type === "cancel") return true;
  const items = decodePrivatePayload(payload);
  const first = items.kind === "ok" && items.value[0] ? readPrivateFields(items.value[0].content) : undefined;
  if (/^(pacs\.00[24]|camt\.0(56|29))/.test(first?.version ?? "")) return true;
  return (
    first?.filePayments !== undefined && Buffer.from(message).includes(Buffer.from(messageIdHash(first.messageId)))
  );
}

function withControls<Bank extends { bic?: string; policy?: string }>(
  bank: Bank,
  byBank: ReadonlyMap<string, SomeControls>,
): Bank {
  const assumed = byBank.get(bank.bic ?? "");
  const policy = assumed && decodePolicy(bank.policy ?? "");
  return policy ? { ...bank, policy: encodePolicy({ ...policy, controls: { ...policy.controls, ...assumed } }) } : bank;
}

export class SteppedSwarm {
  readonly validators: { readonly seat: string; readonly url: string }[] = [];
  /** Lies by seat. */
  readonly scripts = new Map<string, Script>();
  /** Every submission in order, with the seat that got it. */
  readonly submissions: { seat: string; message: Uint8Array; private: Uint8Array }[] = [];
  /** Forges, delays or withholds each private payload that a seat serves. */
  forgePrivate: ((content: Uint8Array, seat: string) => Uint8Array | Promise<Uint8Array>) | undefined;
  /**
   * Which messages get a block of their own as they are submitted. The others wait until the test makes one.
   * `awaited`: refusals, follow-ups, cancellations and the first parts of split files.
   */
  settlesAtOnce: "all" | "awaited" | "none" = "all";
  validator: SteppedValidator;
  /** At a hub, by name. Each makes its own blocks. */
  readonly shards = new Map<string, SteppedSwarm>();
  readonly #proxies: Served[] = [];
  #holds = 0;
  /** The controls that `permit` has given, by BIC. A hub shares the map with its shards. */
  #assumed = new Map<string, SomeControls>();

  static async start(options: SteppedOptions = {}): Promise<SteppedSwarm> {
    const swarm = await SteppedSwarm.#serve(await SteppedValidator.start(genesisOf(options)), options);
    for (const name of Object.keys(options.shards ?? {})) await swarm.addShard(name);
    return swarm;
  }

  static async #serve(validator: SteppedValidator, options: SteppedOptions): Promise<SteppedSwarm> {
    const swarm = new SteppedSwarm(validator);
    const handlers = handlersOf(() => swarm.validator.services);
    const { members, faultPower } = testDirectory(options.seats);
    const asSwarm: Script = {
      // The seats stand for one validator, whose leaders are not theirs.
      async getDirectory(_, truth) {
        const directory = await truth();
        const institutions = directory.institutions?.map((bank) => withControls(bank, swarm.#assumed));
        return { ...directory, institutions, members, faultPower, leaders: undefined };
      },
      submit: (request, truth) =>
        swarm.#settlesNow(request.message, request.private) ? swarm.validator.settleAlone(truth) : undefined,
    };
    for (const { seat } of members) {
      const proxy = await startProxy(handlers, () => [swarm.#tap(seat), swarm.scripts.get(seat) ?? {}, asSwarm]);
      swarm.#proxies.push(proxy);
      swarm.validators.push({ seat, url: proxy.url });
    }
    return swarm;
  }

  private constructor(validator: SteppedValidator) {
    this.validator = validator;
  }

  #tap(seat: string): Script {
    return {
      submit: ({ message, private: content }) => void this.submissions.push({ seat, message, private: content }),
      getPrivate: async (_, truth) => {
        const { contents, signed } = await truth();
        const forged = contents.map((content) => this.forgePrivate?.(content, seat) ?? content);
        return { contents: await Promise.all(forged), signed };
      },
    };
  }

  get height(): number {
    return this.validator.services.horizon().height;
  }

  /** The hub's method, like the next four. Returns the chain of this name. */
  chain(name: string): SteppedSwarm {
    return name === hubName ? this : (this.shards.get(name) ?? assert.fail(`no shard ${name}`));
  }

  /** Links a new shard, and gives it the directory and its banks' money. */
  async addShard(name: string): Promise<void> {
    const shard = { name, hub: this.validator.peer };
    const genesis = { time: shard.hub.time, institutions: [], accounts: [], shard };
    const validator = await SteppedValidator.start(genesis, undefined, 1_000 * (this.shards.size + 1));
    this.shards.set(name, await SteppedSwarm.#serve(validator, {}));
    this.chain(name).#assumed = this.#assumed;
    await this.govern({ kind: "set-link", name, peer: validator.peer });
    await this.relay(hubName, name);
  }

  /** Sweeps a chain an interval after its newest block, and settles its packet at the other end. Messages keep waiting. */
  async relay(from: string, to: string): Promise<void> {
    const [sender, receiver] = [this.chain(from), this.chain(to)];
    const intervalMs = sweepIntervalMs(from === hubName ? {} : { shard: from });
    const { time } = await sender.pass(Math.max(Date.now(), sender.validator.peer.time + intervalMs));
    // Only a later header proves the outbox.
    await sender.pass(time);
    await receiver.pass(time);
    const query = { name: from === hubName ? to : from, fromEpoch: 0, copy: undefined, knownOutbox: "" };
    const { message } = sender.validator.services.packet(query) ?? assert.fail(`${from} has no packet`);
    const { validator } = receiver;
    const result = await validator.settleAlone(() => validator.services.submit(message, undefined, ""));
    assert.equal(result.kind, "accepted", JSON.stringify(result));
  }

  /** Relays to the hub and back, so that all money reaches its home. */
  async relayAll(): Promise<void> {
    for (const name of this.shards.keys()) await this.relay(name, hubName);
    for (const name of this.shards.keys()) await this.relay(hubName, name);
  }

  /** Takes a move's first step, after which the bank pays nowhere, or its second. Every chain hears of it. */
  async move(step: "begin" | "finish", bic: string, home: string): Promise<void> {
    await this.govern({ kind: "set-home", bics: [bic], home, ...(step === "begin" && { moving: true }) });
    await this.relayAll();
    await this.relayAll();
  }

  /**
   * Has the seats report the controls that permit a gateway with these `institutions`, in place of those that an earlier
   * call gave. It takes no block and no delay. A test of the controls themselves uses `govern` instead.
   */
  permit(institutions: readonly (ControlledSettings & { readonly bic: string })[]): void {
    const needing = institutions.filter((bank) => !isDeepStrictEqual(controlsFor(bank), controlsFor({})));
    this.#assumed.clear();
    for (const bank of needing) this.#assumed.set(bank.bic, controlsFor(bank));
  }

  /** Returns the banks as the seats report them now. */
  institutions() {
    return this.validator.services.directory().institutions.map((bank) => withControls(bank, this.#assumed));
  }

  /** Adds a block with this decision alone. */
  async govern(action: ActionDocument): Promise<void> {
    await this.validator.govern(action);
    await this.pass();
  }

  /** Lets plain orders wait for the test's block, on every chain, until the returned function is called. */
  holdOrders(): () => void {
    const chains = [this, ...this.shards.values()];
    for (const chain of chains) chain.#holds += 1;
    return () => {
      for (const chain of chains) chain.#holds -= 1;
    };
  }

  #settlesNow(message: Uint8Array, payload: Uint8Array): boolean {
    if (this.settlesAtOnce === "none") return false;
    return (this.settlesAtOnce === "all" && this.#holds === 0) || isAwaited(message, payload);
  }

  scriptAll(script: Script): void {
    for (const { seat } of this.validators) this.scripts.set(seat, script);
  }

  /** Adds a block with all waiting messages. `time`, here and below: the block's, ms since the Unix epoch. */
  settle(time = Date.now()): Promise<SettledBlock> {
    return this.validator.addBlock(time, "all");
  }

  /** Adds a block that takes none of the waiting messages. */
  pass(time = Date.now()): Promise<SettledBlock> {
    return this.validator.addBlock(time, "none");
  }

  /** Adds a block that empties the first bank's euro account, then one with the waiting messages that refills it. */
  async settleUnfunded(time = Date.now()): Promise<void> {
    const amount = Number(this.validator.services.accounts(0).accounts[0]!.balance);
    await this.validator.govern({
      kind: "withdraw",
      institution: BANKS[0],
      currency: "EUR",
      amount,
      reference: newReference(),
    });
    await this.pass(0);
    await this.validator.govern({
      kind: "fund",
      institution: BANKS[0],
      currency: "EUR",
      amount,
      reference: newReference(),
    });
    await this.settle(time);
  }

  /** Adds an empty block, and drops all before it. */
  async prune(time = Date.now()): Promise<void> {
    this.validator.keptFrom = (await this.pass(time)).height;
  }

  /** Like `prune`, and the dropped blocks leave the duplicate window: nothing is kept of them. */
  async forget(time = Date.now()): Promise<void> {
    this.validator.forgetUpTo(this.validator.services.horizon());
    await this.prune(time);
  }

  /** Returns the first bank's pending payments, oldest first. */
  pending(): readonly PendingPayment[] {
    return this.validator.services.listPending(0, { from: { height: 0, position: 0 }, count: 1_000, filter: "all" });
  }

  /** Submits the decision of the bank that may make it, past the proxies. */
  async decide(payment: PendingPayment, type: "accept" | "reject" | "cancel"): Promise<void> {
    const { chain, services } = this.validator;
    const wall = () => services.horizon().time;
    const { message } = createMessages({ chainId: chain.chainId, institutions: signers, delegate, wall });
    const institution = type === "cancel" ? payment.sender : payment.receiver;
    const { debtor, creditor, amount } = payment.record;
    const terms = { type, debtor, creditor, amount, uetr: idOf(payment), reference: new Uint8Array(16) };
    const result = await services.submit(message({ id: toHex(terms.uetr), institution, terms }), undefined, "");
    assert.equal(result.kind, "accepted", JSON.stringify(result));
  }

  /** Continues with a new chain from the backup: what came later never happened. */
  async restore(backup: Backup): Promise<void> {
    this.validator = await SteppedValidator.start({ time: Date.now(), institutions: [], accounts: [] }, backup);
    this.disconnect();
  }

  /**
   * Has a real archiver store the blocks so far, which takes one more block to prove them. It stops with the test.
   * `url` is its own address; the gateway's `settings` name a proxy, which follows `script` and serves any chain.
   */
  async startArchive(folder = temporaryFolder()) {
    await this.pass();
    const source = await startTestServer(scriptedHost(this.validator.services));
    const archiver = await runArchiver(settingsFor(this.validator.chain.genesis, [source.url], folder));
    await archiver.sync().finally(source.rpc.close);
    const proxy = await startProxy(forwardTo(archiver.client), (): Script[] => [archive.script]);
    onTestFinished(proxy.close);
    const url = `http://127.0.0.1:${archiver.port}`;
    const archive = { url, script: {} as Script, settings: { archives: [{ url: proxy.url }] } };
    return archive;
  }

  /** Cuts every connection; clients open their streams again. */
  disconnect(): void {
    for (const proxy of this.#proxies) proxy.disconnect();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#proxies, ...this.shards.values()].map((each) => each.close()));
  }
}
