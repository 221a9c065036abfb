/** `swarm bank policy` */

import type { z } from "zod";
import { orderOutcome, policy as policySchema } from "../../gateway/http/policy-bodies.ts";
import { parseAuthority } from "../../protocol/bank-certificates.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { isPolicyAction, type PolicyAction } from "../../protocol/ledger/state/governance/policy-actions.ts";
import { buildInstitutionTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { askGateway, GatewayError } from "../client/ask-gateway.ts";
import type { GatewayAddress } from "../client/gateway-http.ts";
import type { GatewayOptions, OpenAccess } from "../cluster/find-swarm-endpoints.ts";
import { formatChange, readChange, readProposedChange } from "../governance/change-document.ts";
import { signTransaction } from "../governance/sign-with-keys.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { table } from "../output/terminal-formatting.ts";
import { runOnGateway } from "./run-on-gateway.ts";

export type SignOptions = GatewayOptions & {
  /** Reference to the bank's key. */
  readonly sign: string;
  /** Only prints the signed order. */
  readonly print: boolean;
};

const pathOf = (bic: string) => `/institutions/${encodeURIComponent(bic)}/policy`;
const readPolicy = (gateway: GatewayAddress, bic: string) =>
  askGateway({ gateway, bic }, "GET", pathOf(bic), policySchema);

export const showPolicy = (open: OpenAccess, bic: string, options: GatewayOptions, output: Output) =>
  runOnGateway(open, { ...options, as: bic }, output, async (gateway) => {
    const policy = await readPolicy(gateway, bic);
    if (output.json) return writeJson(output, policy);
    for (const line of formatPolicy(policy)) output.line(line);
  });

/** Signs and sends the order in a file, or the one that a shorter command has made. */
export async function orderPolicy(
  open: OpenAccess,
  source: { readonly filename: string } | PolicyAction,
  options: SignOptions,
  output: Output,
) {
  const change = "filename" in source ? readProposedChange([], source) : readChange(source);
  if (change.kind === "failed") return output.fail(change.code, change.reason);
  const { action } = change;
  if (!isPolicyAction(action) || action.bic === undefined)
    return output.fail(
      exitCodes.usage,
      "A bank orders grant-access, revoke-access, set-controls or cancel-changes here, with its `bic`.",
    );
  const { bic } = action;
  return runOnGateway(open, { ...options, as: bic }, output, async (gateway) => {
    const policy = await readPolicy(gateway, bic);
    const chainId = policy.chainId as Digest;
    const { known, done, unknown } = narrowOrder(action, policy);
    const dated = { signedAt: Date.now(), ...known };
    const signed = await signTransaction(
      options.sign,
      ({ sign }) => buildInstitutionTransaction(chainId, dated, sign),
      (_, drafted) => void output.error(formatChange(drafted)),
    );
    if (signed.kind === "failed") throw new GatewayError(signed.reason, true);
    const line = Buffer.from(signed.bytes).toString("base64");
    if (options.print) output.line(line);
    else {
      const outcome = await askGateway({ gateway, bic }, "POST", pathOf(bic), orderOutcome, line);
      if (output.json) writeJson(output, outcome);
      else output.line(action.kind === "set-controls" ? `${done} ${mayWait(bic)}` : done);
    }
    if (unknown) throw new GatewayError(`${unknown} Check the names with \`swarm bank policy show ${bic}\`.`, true);
  });
}

/**
 * The chain grants a revocation or cancellation if any one of its names matches, which would hide a mistyped one.
 * Returns the order with the names that the policy has, what to say once it is granted, and what to say of the others.
 */
function narrowOrder(
  action: PolicyAction,
  { authorities, principals, announced }: z.infer<typeof policySchema>,
): { readonly known: PolicyAction; readonly done: string; readonly unknown?: string | undefined } {
  function split<Name extends string>(names: readonly Name[], present: readonly string[], verb: string, why: string) {
    // If none matches, the chain gives the refusal.
    const kept = names.filter((name) => present.includes(name) || !names.some((each) => present.includes(each)));
    const others = names.filter((name) => !kept.includes(name)).join(", ");
    return {
      kept,
      done: `${verb}: ${kept.join(", ")}.`,
      unknown: others && `NOT ${verb.toLowerCase()}, ${why}: ${others}.`,
    };
  }
  if (action.kind === "cancel-changes") {
    const present = announced.map(({ control }) => control);
    const { kept, ...said } = split(action.controls, present, "Cancelled", "because no such change is announced");
    return { known: { ...action, controls: kept }, ...said };
  }
  if (action.kind !== "revoke-access") return { known: action, done: "Granted." };
  const { serials } = action;
  const holders = serials ? principals.filter(({ subjects }) => subjects?.length) : [...authorities, ...principals];
  const why = `because the policy has no such name${serials ? " with a certificate from an authority" : ""}`;
  const { kept, done, unknown } = split(
    action.names,
    holders.map(({ name }) => name),
    "Revoked",
    why,
  );
  const only = serials ? ` Only the certificates with these serial numbers have ended: ${serials.join(", ")}.` : "";
  return { known: { ...action, names: kept }, done: done + only, unknown };
}

const mayWait = (bic: string) => `What weakens a control now waits: \`swarm bank policy show ${bic}\` says until when.`;

/** A certificate would fill the screen. */
const formatValue = (value: unknown): string =>
  value === null || (Array.isArray(value) && value.length === 0)
    ? "none"
    : JSON.stringify(value).replace(/-----BEGIN CERTIFICATE-----[^"]*/g, "a certificate");

function describeAuthority(authority: z.infer<typeof policySchema>["authorities"][number]): string {
  const until = parseAuthority(authority)?.validToDate.toISOString().slice(0, 10);
  const urls = authority.revocationLists?.join(" and ");
  const list = urls ? `revocation list at ${urls}` : "no revocation list";
  return `${authority.name} (${until ? `valid until ${until}, ${list}` : "not the certificate of an authority"})`;
}

function formatPolicy({
  authorities,
  principals,
  controls,
  announced,
}: z.infer<typeof policySchema>): readonly string[] {
  const titled = (...titles: readonly string[]) => titles.map((title) => ({ title }));
  const grantor = (isOwn: boolean | undefined) => (isOwn ? "bank" : "governance");
  const people = principals.map(({ name, roles, subjects = [], authorities: issuers, keys = [], selfGranted }) => [
    name,
    roles.join(", "),
    grantor(selfGranted),
    [
      ...subjects.map((subject) => `${subject} from ${issuers?.join(" or ") ?? "any authority"}`),
      ...keys.map((key) => `key ${key.slice(0, 16)}…`),
    ].join("; "),
  ]);
  const changes = announced.map(({ control, change, dueAt, by }) => [control, formatValue(change[control]), dueAt, by]);
  return [
    `Authorities: ${authorities.map(describeAuthority).join(", ") || "none"}`,
    "",
    ...table(titled("system or person", "roles", "granted by", "certificates"), people),
    "",
    ...table(
      titled("control", "in force"),
      Object.entries(controls).map(([name, value]) => [name, formatValue(value)]),
    ),
    "",
    ...(changes.length > 0
      ? table(titled("announced", "next value", "takes effect", "signed by"), changes)
      : ["No change is announced."]),
  ];
}
