/** The terms on which sites found a chain: everything in a genesis that is on no card. */

import { parse } from "yaml";
import { z } from "zod";
import { parameterTable } from "../../protocol/consensus/parameters.ts";
import type { Shard } from "../../protocol/ledger/state/links/peer.ts";
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import { fieldOfParameter } from "../api/spec/consensus.ts";
import { genesis } from "../api/spec/genesis.ts";
import { site } from "../api/spec/site.ts";
import { spec, type ValidatorSwarmSpec } from "../api/spec/spec.ts";
import { issueToProblems } from "../api/validation-errors.ts";
import { type Invalid, invalid } from "../genesis-document.ts";
import { chainRolesOf } from "../plan/roles.ts";

const { threshold, keys, proofs } = genesis.shape.governance.unwrap().shape;

const termsSchema = z.strictObject({
  chainName: site.shape.chainName,
  ...spec.pick({ faultModel: true, protocolVersion: true, consensus: true }).shape,
  ...genesis.pick({ accounts: true, expiryWindowSeconds: true, duplicateWindowDays: true }).shape,
  /** The capacity from which the banks' shares follow. Every site must be sized for it. */
  paymentsPerDay: spec.shape.capacity.unwrap().shape.paymentsPerDay,
  /** Default: the sites' owners, and two thirds of them. */
  governance: z
    .strictObject({ threshold: threshold.unwrap().optional(), keys: keys.unwrap().optional(), proofs })
    .prefault({}),
  surviveRegionLoss: z.boolean().default(false),
  surviveSiteLoss: z.boolean().default(true),
  requireNeutralKey: z.boolean().default(true),
});

/** Only a single cluster begins with roles, or as a shard. Several sites leave roles to governance. */
export type Terms = z.output<typeof termsSchema> & {
  readonly roles?: Roles | undefined;
  readonly shard?: Shard | undefined;
};

/** Parses the YAML of a terms file. */
export function parseTerms(text: string): { readonly kind: "ok"; readonly terms: Terms } | Invalid {
  let document: unknown;
  try {
    document = parse(text, { maxAliasCount: 100 });
  } catch (error) {
    return invalid(`The terms are not valid YAML: ${String(error).split("\n")[0]}`);
  }
  const { data, error } = termsSchema.safeParse(document, { reportInput: true });
  if (error)
    return invalid(
      error.issues
        .flatMap(issueToProblems)
        .map(({ field, message }) => `${field}: ${message}`)
        .join(" "),
    );
  const isShared = (field: string) =>
    field === "coverage" || parameterTable.some(({ name, scope }) => name === field && scope === "governed");
  const { advanced, ...common } = Object(document).consensus ?? {};
  const local = Object.keys({ ...common, ...advanced }).find((field) => !isShared(field));
  return local
    ? invalid(`${fieldOfParameter(local)}: Each site sets this in its own spec.`)
    : { kind: "ok", terms: data };
}

/** The terms of a single cluster. Admission has checked its placement. */
export function termsOf(
  chainName: string,
  { faultModel, protocolVersion, consensus, genesis, capacity, regions }: ValidatorSwarmSpec,
): Terms {
  const { institutions: _, delegate: __, keyApproval: ___, controls: ____, ...shared } = genesis;
  return {
    chainName,
    faultModel,
    protocolVersion,
    consensus,
    roles: chainRolesOf({ regions }),
    ...shared,
    paymentsPerDay: capacity.paymentsPerDay,
    surviveRegionLoss: false,
    surviveSiteLoss: false,
    requireNeutralKey: false,
  };
}
