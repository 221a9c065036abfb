/** Rules about parameters, checkpoints, pods and certificates. */
import { defaultParameters } from "../../../protocol/consensus/parameters.ts";
import { podTemplateRules, tolerationRules } from "./pod-template-rules.ts";
import type { Rule } from "./rule.ts";

/** The field is read as optional, so that the API server need not write `advanced` into every spec. */
const celMaxTimeout = `self.consensus.?advanced.?maxTimeout.orValue(${defaultParameters.maxTimeout})`;

/**
 * Maximum comparisons (accounts times institutions) within the API server's cost limit for a rule. In a larger genesis
 * the planner looks for accounts without an institution.
 */
const maxComparisons = 500_000;
const celCompared = `size(self.genesis.accounts) * size(self.genesis.institutions) <= ${maxComparisons}`;
/** A list with one element, so that the institutions are read once; rules bind it to `known`. */
const celKnown = "[self.genesis.institutions.map(i, i.bic)]";
const celOrphaned = "self.genesis.accounts.filter(a, !(a.institution in known))";

export const unknownInstitutionMessage = (bic: string): string =>
  `No institution has the BIC ${bic}. Add it under spec.genesis.institutions, or correct it.`;

/** Requires a seat in each institution's residency zone: with a misspelled zone, no seat would store the data. */
function zonesHaveSeats(part: "genesis" | "gateway"): Rule {
  const celMisplaced = `self.${part}.institutions.filter(i, has(i.zone) && !self.regions.exists(s, has(s.zones) && i.zone in s.zones))`;
  return {
    field: `${part}.institutions`,
    cel: `size(${celMisplaced}) == 0`,
    sentence: {
      plain: "No seat is in the residency zone of an institution. Add the zone to a region, or correct it.",
      cel: `${celMisplaced}.map(i, 'No seat may hold private data of %s, the residency zone of %s. Add the zone to a region, or correct it.'.format([i.zone, i.bic]))[0]`,
    },
  };
}

/** Rules in the order in which they are reported. */
export const settingRules: readonly Rule[] = [
  {
    field: "genesis.governance.threshold",
    cel: "self.genesis.governance.threshold <= (size(self.genesis.governance.keys) > 1 ? size(self.genesis.governance.keys) : 1)",
    sentence: {
      plain: "The threshold is higher than the number of keys. Lower it or add keys.",
      cel: "'The threshold of %d is higher than the number of keys (%d). Lower it or add keys.'.format([self.genesis.governance.threshold, size(self.genesis.governance.keys)])",
    },
  },
  {
    field: "genesis.accounts",
    cel: `!(${celCompared}) || ${celKnown}.all(known, size(${celOrphaned}) == 0)`,
    sentence: {
      plain: "The institution of an account is missing from genesis.institutions. Add it there, or correct the BIC.",
      cel: `'${unknownInstitutionMessage("%s")}'.format(${celKnown}.map(known, ${celOrphaned}[0].institution))`,
    },
  },
  zonesHaveSeats("genesis"),
  zonesHaveSeats("gateway"),
  {
    field: "consensus.advanced.maxTimeout",
    cel: `self.consensus.minTimeout <= ${celMaxTimeout}`,
    sentence: {
      plain: "maxTimeout is below minTimeout. Raise it.",
      cel: `'%d ms is below minTimeout = %d ms. Raise it.'.format([${celMaxTimeout}, self.consensus.minTimeout])`,
    },
  },
  {
    field: "canary.overrides.minTimeout",
    cel: `!has(self.canary) || !has(self.canary.overrides.minTimeout) || self.canary.overrides.minTimeout <= ${celMaxTimeout}`,
    sentence: {
      plain: "It is above consensus.advanced.maxTimeout. Lower it.",
      cel: `'%d ms is above consensus.advanced.maxTimeout = %d ms. Lower it.'.format([self.canary.overrides.minTimeout, ${celMaxTimeout}])`,
    },
  },
  {
    field: "checkpoints",
    cel: "!has(self.checkpoints) || has(self.checkpoints.schedule) || has(self.checkpoints.everyBlocks)",
    sentence: "Nothing starts a checkpoint. Set schedule, everyBlocks or both.",
  },
  {
    field: "checkpoints.everyBlocks",
    cel: "!has(self.checkpoints) || !has(self.checkpoints.everyBlocks) || self.checkpoints.everyBlocks >= self.consensus.checkpointInterval",
    sentence: {
      plain: "The chain certifies checkpoints less often. Raise it, or lower consensus.checkpointInterval.",
      cel: "'The chain certifies a checkpoint every %d blocks. Set it to at least that, or lower consensus.checkpointInterval.'.format([self.consensus.checkpointInterval])",
    },
  },
  {
    field: "exposure.port",
    cel: "!(self.exposure.port in [7101, 7102])",
    sentence: "Validators use the ports 7101 and 7102 for requests and metrics. Use another port.",
  },
  {
    field: "gateway",
    cel: "!((has(self.gateway.port) ? self.gateway.port : 8443) in [7102, has(self.gateway.grpcPort) ? self.gateway.grpcPort : 8444]) && (!has(self.gateway.grpcPort) || self.gateway.grpcPort != 7102)",
    sentence:
      "Gateways need different ports for HTTP (default 8443), gRPC (default 8444) and metrics (7102). Change gateway.port or gateway.grpcPort.",
  },
  ...tolerationRules("regions", (rule) => `self.regions.all(r, !has(r.tolerations) || r.tolerations.all(t, ${rule}))`),
  ...podTemplateRules("podTemplate"),
  ...podTemplateRules("gateway.podTemplate"),
  ...podTemplateRules("archive.podTemplate", "archive"),
  ...podTemplateRules("checkpoints.podTemplate", "checkpoints"),
  {
    field: "gateway.podTemplate.sidecars",
    cel: "!has(self.gateway.podTemplate.sidecars) || size(self.gateway.podTemplate.sidecars) == 0 || self.gateway.institutions.all(i, !has(i.webhook))",
    sentence: "Sidecars would get the token of the webhooks' account. Remove the sidecars or the webhooks.",
  },
  {
    field: "gateway.podTemplate.sidecars",
    cel: "!has(self.gateway.podTemplate.sidecars) || size(self.gateway.podTemplate.sidecars) == 0 || self.gateway.institutions.all(i, !has(i.screening) || i.screening.url.startsWith('https:'))",
    sentence:
      "A sidecar could answer in place of a screening service with plain HTTP. Use https, or remove the sidecars.",
  },
  {
    field: "archive.zones",
    cel: "!has(self.archive) || !has(self.archive.podTemplate.sidecars) || size(self.archive.podTemplate.sidecars) == 0 || self.archive.zones.all(z, !has(z.serviceAccountName))",
    sentence: "Sidecars would get the cloud permissions of a zone's account. Remove the account or the sidecars.",
  },
  {
    field: "tls",
    cel: "!(has(self.tls.issuerRef) && has(self.tls.selfManaged))",
    sentence: "issuerRef and selfManaged exclude each other. Remove one of them.",
  },
];
