/** Reads a hub and its shards from their validators. An answer counts if more than a third of them give it. */
import { hash } from "node:crypto";
import type { Connection, SettlementClient } from "../../client/connect.ts";
import { believedReplies } from "../../client/trust.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { tryParseJson } from "../../lib/json.ts";
import { linkOf } from "../../operator/api/spec/links.ts";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { type RestorePoint, restorePointSchema } from "../../protocol/ledger/state/genesis.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { findLink, linksSchema, openLinks } from "../../protocol/ledger/state/links/state.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { listObjects, noSignal } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { connectValidators, trustIn } from "../cluster/validator-client.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type ChainView, continues, endAt, type Family } from "./findings.ts";

export const callOptions = { timeoutMs: 5_000 };
/** Validators differ for a moment after each block. */
const agreement = { attempts: 20, pauseMs: 100 };

export class ChainReader implements Disposable {
  private readonly cluster: ClusterAccess;
  private readonly connected = new Map<string, readonly Connection[]>();

  constructor(cluster: ClusterAccess) {
    this.cluster = cluster;
  }

  /** Returns the answer on which a swarm's validators agree. `identity`: the part that must match; default: all. */
  async ask<Answer>(
    swarm: string,
    call: (settlement: SettlementClient) => Promise<Answer>,
    identity: (answer: Answer) => unknown = (answer) => answer,
  ): Promise<{ readonly kind: "agreed"; readonly answer: Answer } | Failed> {
    if (!this.connected.has(swarm)) {
      const found = await connectValidators(() => ({ kind: "found", cluster: this.cluster }), { swarm });
      // The hint at its end names an option that these commands lack.
      if (found.kind === "failed") return failed(found.code, found.reason.replace(/ You can name .*$/, ""));
      this.connected.set(swarm, found.validators);
    }
    const validators = this.connected.get(swarm) ?? [];
    const trust = trustIn(validators);
    let cause = "their answers differ";
    for (let attempt = 0; attempt < agreement.attempts; attempt++) {
      const results = await Promise.allSettled(
        validators.map(async ({ url, settlement }) => {
          const answer = await call(settlement);
          return { seat: url, identity: JSON.stringify(identity(answer)), answer };
        }),
      );
      const replies = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
      const [believed] = believedReplies(trust, replies);
      if (believed) return { kind: "agreed", answer: believed.answer };
      cause = results.find((result) => result.status === "rejected")?.reason.message ?? cause;
      if (replies.length <= trust.faultPower) break;
      await sleep(agreement.pauseMs, noSignal);
    }
    // The pods may have been replaced.
    this.disconnect(swarm);
    return failed(exitCodes.unreachable, `Too few validators of swarm ${swarm} gave the same answer: ${cause}.`);
  }

  /** `name`: `hub`, or the shard's. */
  async chain(name: string, swarm: string): Promise<ChainView | Failed> {
    const linked = await this.ask(
      swarm,
      (settlement) => settlement.getLinks({ withTotals: true }, callOptions),
      ({ chainId, links }) => [chainId, links],
    );
    if (linked.kind === "failed") return linked;
    const listed = await this.ask(swarm, readDirectory);
    if (listed.kind === "failed") return listed;
    const { chainId, links: text } = linked.answer;
    const links = linksSchema.safeParse(tryParseJson(text)).data;
    if (text !== "" && !links) return failed(exitCodes.failed, `This release cannot read the links of swarm ${swarm}.`);
    const { banks, accounts, isRestored } = listed.answer;
    const restores = isRestored ? await this.restoresOf(chainId) : [];
    if ("kind" in restores) return restores;
    return { kind: "chain", name, swarm, chainId, links, banks, accounts, restores };
  }

  /** Includes shards that still name a deleted hub of which this one is a restore. `only`: one shard's name, which may be a retired one's. */
  async family(hubSwarm: string, only?: string): Promise<Family | Failed> {
    const hub = await this.chain(hubName, hubSwarm);
    if (hub.kind === "failed") return hub;
    if (hub.links?.shard) return failed(exitCodes.usage, `Swarm ${hubSwarm} is a shard. Name its hub.`);
    const listed = await listObjects(this.cluster, validatorSwarms);
    if (listed.kind === "failed") return listed;
    const existing = new Set(listed.objects.map(({ metadata }) => metadata.name));
    const found: { readonly name: string; readonly read: ChainView | Failed }[] = [];
    for (const object of listed.objects) {
      const link = linkOf(object);
      if (!link || object.metadata.deletionTimestamp || (only ?? link.name) !== link.name) continue;
      if (!only && findLink(hub.links, link.name)?.retired) continue;
      const isOwn = link.hub.swarm === hubSwarm;
      if (!isOwn && (existing.has(link.hub.swarm) || hub.restores.length === 0)) continue;
      const read = await this.chain(link.name, object.metadata.name);
      if (isOwn || read.kind === "failed" || continues(hub, endAt(read, hub)?.peer.chainId ?? ""))
        found.push({ name: link.name, read });
    }
    const names = only ? [only] : [...openLinks(hub.links), ...found].map(({ name }) => name);
    const chains = [...new Set(names)].sort().map((name) => {
      const reads = found.filter((each) => each.name === name).map(({ read }) => read);
      return { name, read: onlyChain(reads, `the shard ${name} of ${hubSwarm}`) };
    });
    return {
      kind: "family",
      hub,
      shards: chains.flatMap(({ read }) => (read.kind === "chain" ? read : [])),
      unknown: chains.flatMap(({ name, read }) => (read.kind === "failed" ? { name, reason: read.reason } : [])),
    };
  }

  /** A chain's id is the hash of its genesis document, which outlives its swarm and names the chain before it. */
  private async restoresOf(chainId: string): Promise<RestorePoint[] | Failed> {
    const listed = await listObjects(this.cluster, configMaps);
    if (listed.kind === "failed") return listed;
    const texts = listed.objects.map(({ data }) => textAt(data, "genesis.json"));
    const documents = new Map(texts.map((text) => [hash("sha256", text), text]));
    const pointOf = (id: string) =>
      restorePointSchema.safeParse(Object(tryParseJson(documents.get(id) ?? "")).restored).data;
    const restores: RestorePoint[] = [];
    for (let point = pointOf(chainId); point; point = pointOf(point.chainId)) restores.push(point);
    return restores.length > 0 ? restores : failed(exitCodes.notFound, `No ConfigMap has the genesis of ${chainId}.`);
  }

  private disconnect(swarm: string): void {
    for (const connection of this.connected.get(swarm) ?? []) connection.close();
    this.connected.delete(swarm);
  }

  [Symbol.dispose](): void {
    for (const swarm of this.connected.keys()) this.disconnect(swarm);
  }
}

function onlyChain([read, other]: readonly (ChainView | Failed)[], what: string): ChainView | Failed {
  if (other) return failed(exitCodes.refused, `Several swarms claim to be ${what}. Delete the one that was replaced.`);
  return (
    read ??
    failed(
      exitCodes.notFound,
      `No swarm is ${what}. Restore or retire it. After a restore of the hub, delete the former hub.`,
    )
  );
}

async function readDirectory(settlement: SettlementClient) {
  const { institutions, accounts, restored } = await settlement.getDirectory({}, callOptions);
  return {
    banks: institutions.map(({ bic, home, firstHome, moves, formerHomes }) => ({
      bic,
      home,
      firstHome,
      moves,
      formerHomes: formerHomes.map(({ name, leftAt, height }) => ({
        name,
        leftAt: Number(leftAt),
        height: Number(height),
      })),
    })),
    accounts: accounts.map(({ institution, currency, name }) => ({
      bic: institutions[institution]?.bic ?? "",
      currency,
      ...(name && { name }),
    })),
    isRestored: restored !== undefined,
  };
}
