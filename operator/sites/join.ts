/** What a site checks before it accepts a genesis. `swarm site join` and the operator both do. */
import { hash } from "node:crypto";
import { z } from "zod";
import { trustAnchorFile, trustGenesis } from "../../client/trusted-chain.ts";
import { tryParseJson } from "../../lib/json.ts";
import { parseRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { checkExpiry, checkHeaderTime } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { parseCorrections } from "../../protocol/ledger/restore/corrections.ts";
import { initialChainState } from "../../protocol/ledger/state/chain-state.ts";
import { type Genesis, parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import type { Action } from "../../protocol/ledger/state/governance/action.ts";
import { checkSitesDisjoint } from "../../protocol/ledger/state/membership/site.ts";
import { mergeFirstControls } from "../first-controls.ts";
import { type Invalid, invalid } from "../genesis-document.ts";
import type { UnsignedCard } from "./card.ts";
import { type Directory, directoryOf, directorySchema } from "./directory.ts";

export const joinRequestSchema = z.strictObject({
  /** Text of `genesis.json`. */
  genesis: z.string(),
  /** For a chain that runs already: the text of a recent trust anchor, and the sites at that time. */
  invitation: z.strictObject({ anchor: z.string(), directory: directorySchema }).optional(),
  /** For a restore: the text of the signed recovery statement. */
  recovery: z.string().optional(),
});

export type JoinRequest = z.output<typeof joinRequestSchema>;

export interface OfferedChain {
  readonly kind: "ok";
  readonly genesis: Genesis;
  readonly directory: Directory;
  /** What a restore changes in its checkpoint's state. */
  readonly corrections: readonly Action[];
  /** Of the invitation's validator set and sites, which nothing proves; absent for a new chain. */
  readonly fingerprint?: string;
}

/** Reads the chain that a request names. `now`: ms since the Unix epoch. */
export function openChain({ genesis: text, invitation }: JoinRequest, now: number): OfferedChain | Invalid {
  const trusted = trustGenesis(text);
  const parsed = parseGenesis(tryParseJson(text));
  if (trusted.kind === "invalid" || parsed.kind === "refused")
    return invalid(`The genesis is not valid: ${trusted.kind === "invalid" ? trusted.reason : ""}.`);
  const { genesis, chainId } = parsed;
  if (hash("sha256", text) !== chainId)
    return invalid("The genesis was reformatted or edited: its SHA-256 is not a chain id. Use it byte for byte.");
  const { anchor } = (invitation ? trustAnchorFile(invitation.anchor) : trusted.genesis) ?? {};
  if (anchor?.config.chainId !== chainId) return invalid("The invitation's trust anchor is not one of its chain.");
  const untimely = checkExpiry(anchor, { now }) ?? checkHeaderTime(anchor, { now });
  if (untimely)
    return invalid(`The file cannot be trusted: ${untimely.reason}. Ask a member for a new one (swarm site invite).`);
  const corrections = parseCorrections(genesis.restored?.corrections);
  if (typeof corrections === "string") return invalid(`The genesis is not valid: ${corrections}.`);
  const first = initialChainState(genesis, chainId);
  if (!invitation) return { kind: "ok", genesis, corrections, directory: directoryOf(first) };
  const { directory } = invitation;
  const { members, epoch } = directoryOf({ ...first, set: anchor.set });
  if (directory.chainId !== chainId || directory.epoch !== epoch || !isSame(directory.members, members))
    return invalid(
      "The invitation's sites do not match its trust anchor. Ask a member for a new one (swarm site invite).",
    );
  return {
    kind: "ok",
    genesis,
    corrections,
    directory,
    fingerprint: hash("sha256", canonicalJson([anchor.set, directory])),
  };
}

const isSame = (a: unknown, b: unknown) => canonicalJson(a) === canonicalJson(b);

/** Reads the chain, and refuses it if it is not for this card. `restores`: whether the spec has `restoreFrom`. */
export function checkJoin(
  request: JoinRequest,
  card: UnsignedCard,
  restores: boolean,
  now: number,
): OfferedChain | Invalid {
  const chain = openChain(request, now);
  if (chain.kind === "invalid") return chain;
  const { genesis, directory } = chain;
  if (genesis.chainName !== card.chainName)
    return invalid(`The genesis is that of chain ${genesis.chainName}, but the card is for ${card.chainName}.`);
  const fault = request.invitation
    ? checkInvited(chain, card)
    : checkRestore(request, genesis, directory.chainId, restores) || checkFounder(genesis, card);
  return fault === "" ? chain : invalid(fault);
}

function checkRestore({ recovery }: JoinRequest, { restored }: Genesis, chainId: string, restores: boolean): string {
  if (!restored)
    return restores ? "The spec has restoreFrom, but the genesis starts a new chain. Found it with --from." : "";
  if (!restores) return "The genesis restores a checkpoint. Set spec.restoreFrom to say where this site reads it.";
  return parseRecovery(recovery ?? "")?.genesis === chainId
    ? ""
    : "No recovery statement allows this genesis. Pass the files of swarm site sign-recovery with --recovery.";
}

function checkFounder(genesis: Genesis, card: UnsignedCard): string {
  const { name } = card.site;
  const site = genesis.governance.sites?.find((each) => each.name === name);
  if (!site)
    return `The genesis has no site ${name}. To join a running chain, use the file of a member's swarm site invite.`;
  // Learners read payloads, and appear in no summary of power.
  if (genesis.learners?.length) return "The genesis has learners, which are on no card.";
  const fields = Object.keys({ ...site, ...card.site }) as (keyof typeof site)[];
  return describeAltered(card, [
    ...fields.filter((field) => !isSame(site[field], card.site[field])),
    ...(isSame(
      genesis.members.filter((member) => member.site === name),
      card.seats,
    )
      ? []
      : ["seats"]),
    ...alteredInstitutions(genesis, card),
    ...alteredControls(genesis, card),
  ]);
}

/** The site may be admitted already, or be a founder whose seats or addresses have changed since it signed its card. */
function checkInvited({ genesis, directory: { sites } }: OfferedChain, card: UnsignedCard): string {
  const site = sites.find(({ name }) => name === card.site.name);
  if (!site) {
    const overlap = checkSitesDisjoint([...sites, card.site]);
    return overlap && `The chain cannot admit this site: ${overlap}.`;
  }
  const isFounder = genesis.governance.sites?.some(({ operator }) => operator === card.site.operator);
  return describeAltered(card, [
    ...(["owner", "operator"] as const).filter((field) => site[field] !== card.site[field]),
    ...(isFounder && !genesis.restored ? alteredInstitutions(genesis, card) : []),
  ]);
}

/** It leaves the controls out: the fields that they come from change while the chain runs. */
const alteredInstitutions = (genesis: Genesis, { institutions }: UnsignedCard) =>
  institutions
    .filter((own) => {
      const founded = genesis.institutions.find(({ bic }) => bic === own.bic);
      return !isSame({ ...own, controls: undefined }, { ...founded, controls: undefined });
    })
    .map(({ bic }) => `institution ${bic}`);

/** Only another site that serves a bank can have added its own addresses to the bank's controls. */
const alteredControls = ({ institutions, governance: { sites = [] } }: Genesis, card: UnsignedCard) =>
  card.institutions
    .filter(({ bic, controls }) => {
      const founded = institutions.find((each) => each.bic === bic)?.controls;
      const isShared = sites.filter((site) => site.institutions.includes(bic)).length > 1;
      return !isSame({ controls: isShared ? mergeFirstControls(founded, controls) : controls }, { controls: founded });
    })
    .map(({ bic }) => `the controls of ${bic}`);

const describeAltered = ({ site }: UnsignedCard, parts: readonly string[]) =>
  parts.length === 0
    ? ""
    : `The file alters the card of ${site.name}: ${parts.join(", ")}. It was edited, or made from an earlier card.`;
