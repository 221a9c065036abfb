/** A gateway's part in netting: it is the writer of its banks, reaches that writer, or does neither. */

import { randomBytes } from "node:crypto";
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { NettingGroup } from "../../protocol/netting/group.ts";
import { readSettledHeight } from "../chain/block-history.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { cursorOf } from "../delivery/feed-cursor.ts";
import { type GatewayConfig, isNettingWriter, outsideZoneError } from "../runtime/config.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { orUnknown } from "../runtime/storage-error.ts";
import type { ClientInstitution } from "../submission/attempt.ts";
import { type BankOptions, BankWriter, requireToken, secretOf } from "./bank-writer.ts";
import { readGroups, readLeftToday } from "./chain-reads.ts";
import { connectWriter, serveReplicas } from "./replica-link.ts";
import { WriterTables } from "./tables.ts";
import { type WriterApi, WriterUnavailable, writerApiOf } from "./writer-api.ts";

interface NettingOptions extends Pick<BankOptions, "closeFile"> {
  readonly config: GatewayConfig;
  readonly institutions: ReadonlyMap<
    string,
    Pick<ClientInstitution, "keys" | "zone" | "permit" | "profile" | "maxEntryBytes">
  >;
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: Pick<RecentBlocks, "height">;
  readonly metrics: Metrics;
  readonly log: Logger;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

const POLL_MS = 500;
const PROBE_MS = 5_000;
/** The rest is for write-ahead logs. */
const VOLUME_SHARE = 0.8;

/** Answers for a bank that is in no group. */
const OUTSIDER: WriterApi = {
  accept: async () => "outsider",
  checkIds: async ({ ids, claim }) => {
    requireToken(0, claim);
    return ids.map(() => "not-settled");
  },
  findFile: async () => ({ payments: [], fence: { token: 0, closesAt: 0 } }),
  findPayment: async () => ({ payments: [] }),
  search: async () => [],
  readFeed: async () => ({ entries: [], prunedUntil: "0" }),
  prove: async () => null,
};

export class Netting {
  private readonly options: NettingOptions;
  private readonly banks = new Map<string, BankWriter>();
  private remote: ((bic: string) => WriterApi) | undefined;
  /** Undefined until the writer has read them. */
  private groups: readonly NettingGroup[] | undefined;
  /** BICs of the members whose journals the writer could not open; undefined until it has tried. */
  private unopened: readonly string[] | undefined;

  constructor(options: NettingOptions) {
    this.options = options;
  }

  /** Returns the writer of a bank that may have netted payments, as the chain's directory says; else undefined. */
  ofMember(institution: number): WriterApi | undefined {
    const { nettingMembers, institutions } = this.options.scopeOf(institution).directory;
    const { bic = "" } = institutions.get(institution) ?? {};
    return nettingMembers.includes(bic) ? this.of(bic) : undefined;
  }

  of(bic: string): WriterApi {
    return this.remote?.(bic) ?? writerApiOf(async (method, request) => this.local(bic, method)[method](request));
  }

  private local(bic: string, method: keyof WriterApi): WriterApi {
    const { config, scopeOf } = this.options;
    const bank = this.banks.get(bic);
    // What has settled stays true.
    const fault = method === "readFeed" && bank?.key.publicKey ? undefined : bank?.fault;
    if (fault) throw new WriterUnavailable(fault);
    if (bank) return bank;
    const mayBeMember = config.netting && this.groupsOf(bic)?.length !== 0;
    if (!mayBeMember && !scopeOf(0).directory.nettingMembers.includes(bic)) return OUTSIDER;
    throw new WriterUnavailable(
      config.netting
        ? "the netting writer has not opened the bank's journal"
        : "the bank is in a netting group, but this gateway has no netting configuration",
    );
  }

  private groupsOf(bic: string) {
    return this.groups?.filter(({ members }) => members.some((member) => member.bic === bic));
  }

  private bankKey(bic: string) {
    const { directory } = this.options.scopeOf(0);
    const named = directory.institutions.get(directory.institution(bic) ?? -1)?.key;
    const keys = this.options.institutions.get(bic)?.keys.all();
    // During a rotation the key file may lag behind the chain, where the old key still counts.
    const key = keys?.find(({ signer }) => named && bytesEqual(signer.publicKey, named)) ?? keys?.[0];
    if (!key) throw new WriterUnavailable("the institution's key cannot be used now");
    return key;
  }

  /** Says why a writer is unfit. A bank's own fault, such as its suspension, does not count: it would stop rollouts. */
  whyNotReady(): string | undefined {
    if (!isNettingWriter(this.options.config) || this.unopened?.length === 0) return undefined;
    return `the netting journals ${this.unopened ? `of ${this.unopened.join(", ")} cannot be opened` : "are not open yet"}`;
  }

  /** Runs until the signal aborts. The directory must be known. */
  async run(): Promise<void> {
    const { config, institutions, scopeOf, metrics, log, signal } = this.options;
    if (!config.netting) return this.probeWriter();
    const tokenOf = (bic: string) => toHex(secretOf(this.bankKey(bic), "replica"));
    const link = { tls: config.validatorTls, tokenOf, log, signal };
    if (!isNettingWriter(config)) {
      this.remote = connectWriter(link, config.netting.writerUrl!);
      return this.probeWriter();
    }
    await serveReplicas(link, { host: config.listen.host, port: config.netting.port! }, (bic) => this.of(bic));
    const served = [...institutions].flatMap(([bic, { zone }]) => (outsideZoneError(config, zone) ? [] : bic));
    const failures = new Map<string, string | undefined>();
    for (; !signal.aborted; await sleep(POLL_MS, signal)) {
      const groups = await readGroups(scopeOf(0));
      this.groups = groups ?? this.groups;
      const members = served.filter((bic) => this.banks.has(bic) || this.groupsOf(bic)?.length);
      for (const bic of members) {
        const { readingRefusal } = institutions.get(bic)!.permit();
        const failure = readingRefusal ?? (groups && (await this.update(bic, members.length).catch(String)));
        const reason = failure ?? (this.banks.has(bic) ? this.banks.get(bic)!.fault : failures.get(bic));
        if (reason && reason !== failures.get(bic)) log.warn({ bic, reason }, "the netting writer is not ready");
        failures.set(bic, reason);
        metrics.gateway_netting_writer_ready.set({ bic }, reason ? 0 : 1);
      }
      // One bank's settings must not make the writer unready for the others.
      const isAwaited = (bic: string) => !this.banks.has(bic) && !institutions.get(bic)!.permit().readingRefusal;
      if (groups) this.unopened = members.filter(isAwaited);
    }
    await Promise.all(this.banks.values().map((bank) => bank.close()));
  }

  /** A writer that is down exports no metric, so the other replicas do. */
  private async probeWriter(): Promise<void> {
    const { institutions, scopeOf, metrics, signal } = this.options;
    for (; !signal.aborted; await sleep(PROBE_MS, signal))
      for (const bic of scopeOf(0).directory.nettingMembers.filter((each) => institutions.has(each)))
        if (!signal.aborted)
          metrics.gateway_netting_writer_ready.set(
            { bic },
            (await orUnknown(this.of(bic).checkIds({ ids: [] }))) ? 1 : 0,
          );
  }

  private async update(bic: string, memberCount: number): Promise<undefined> {
    const { config, scopeOf, recent, log } = this.options;
    if (!this.banks.has(bic)) {
      const scope = () => scopeOf(scopeOf(0).directory.institution(bic) ?? 0);
      const start = await readSettledHeight(scope());
      if (start === undefined) throw new Error("the chain's height is not known");
      const { blocks, bsize } = await statfs(config.dataDir!);
      const maxBytes = (VOLUME_SHARE * blocks * bsize) / memberCount;
      const writer = new BankWriter({
        ...this.options,
        bic,
        id: toHex(randomBytes(16)),
        scope,
        log: log.child({ bic }),
        tables: await WriterTables.open(join(config.dataDir!, `netting-${bic}.db`), maxBytes),
        profile: this.options.institutions.get(bic)?.profile,
        maxEntryBytes: this.options.institutions.get(bic)?.maxEntryBytes,
        bankKey: () => this.bankKey(bic),
        heldKeys: () => this.options.institutions.get(bic)?.keys.all() ?? [],
        readLeftToday: (account) => readLeftToday(scope(), account),
        feedStart: (height) => cursorOf({ height: Math.max(height, start + 1, recent.height), position: 0 }),
        reconciledUntil: Date.parse(config.netting?.reconciledUntil ?? "") || 0,
      });
      this.banks.set(bic, writer);
    }
    await this.banks.get(bic)!.update(this.groupsOf(bic)!);
  }
}
