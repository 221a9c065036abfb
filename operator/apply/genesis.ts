/** Chooses a swarm's genesis: its own, or the one that `swarm site join` has handed over. */

import { invalid } from "../genesis-document.ts";
import { inheritFromHub } from "../observe/hub-and-shards.ts";
import type { Validators } from "../observe/validator-client-interface.ts";
import type { MemberChange } from "../plan/governance-transaction-types.ts";
import type { Snapshot } from "../plan/observed-state-types.ts";
import { buildCard } from "../sites/card.ts";
import { foundAlone } from "../sites/found.ts";
import { checkFoundingGovernors } from "../sites/founding-governors.ts";
import { checkJoin } from "../sites/join.ts";
import { joinRecord } from "../sites/records.ts";
import type { ApplyContext } from "./context.ts";
import type { InstitutionKeys, KeyResult } from "./read-key-secrets.ts";

export interface GenesisContext extends ApplyContext {
  readonly snapshot: Snapshot;
  readonly operatorKey: KeyResult;
  /** Public keys of the institutions whose keys the spec leaves out. */
  readonly institutionKeys: () => Promise<InstitutionKeys>;
  /** ms since the Unix epoch. */
  readonly now: () => number;
}

/** Collects what a card is made of, or says which key is missing. */
export async function cardInputOf(context: GenesisContext, members: readonly MemberChange[]) {
  const { swarm, spec, platform, operatorKey, snapshot } = context;
  const { name } = swarm.metadata;
  if (operatorKey.kind === "missing") return operatorKey;
  const institutions = await context.institutionKeys();
  if (institutions.kind === "missing") return institutions;
  return {
    kind: "ok",
    name,
    spec,
    members,
    operatorKey: operatorKey.key.publicKey,
    institutionKeys: institutions.keys,
    trialClient: platform.tlsSecret(name) && institutions.trialClient,
    connectivity: snapshot.connectivity,
  } as const;
}

/** Returns the document's bytes, or a reason. The card is built anew, because users can write its ConfigMap. */
export async function chooseGenesis(
  context: GenesisContext & { readonly validators: Validators },
  members: readonly MemberChange[],
) {
  const { swarm, spec, objects } = context;
  const input = await cardInputOf(context, members);
  if (input.kind !== "ok") return input;
  if (spec.links?.[0] && !spec.restoreFrom) {
    const inherited = inheritFromHub(context, spec.links[0], context.now());
    return inherited.kind === "ok" ? foundAlone({ ...input, ...inherited, time: context.now() }) : inherited;
  }
  if (!spec.site && !spec.restoreFrom) {
    const unproven = checkFoundingGovernors(spec.genesis.governance, input.name, context.now());
    return unproven === "" ? foundAlone({ ...input, time: context.now() }) : invalid(unproven);
  }
  const built = buildCard(input);
  if (built.kind !== "ok") return built;
  const request = joinRecord.read(swarm, objects) ?? { genesis: "" };
  const checked = checkJoin(request, built.card, spec.restoreFrom !== undefined, context.now());
  return checked.kind === "ok" ? ({ kind: "ok", bytes: Buffer.from(request.genesis) } as const) : checked;
}
