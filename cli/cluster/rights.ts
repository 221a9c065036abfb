/** Asks the API server whether the user, or an account, has the rights that some work will need, before it begins. */
import { isRecord, type Kind } from "../../operator/kube/object-types-and-accessors.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { sendRequest } from "./api-reads.ts";
import type { ApiAccess } from "./select-api-server.ts";

/** Rights in the command's namespace. */
export interface Right {
  readonly verbs: readonly string[];
  readonly kind: Kind;
  readonly subresource?: string;
  /** The only object that is needed. */
  readonly name?: string;
}

/** A ServiceAccount whose rights are asked for, instead of the user's own. */
export interface Account {
  readonly namespace: string;
  readonly name: string;
}

/** Each entry reads like `get, list on pods`. */
export interface RightsReview {
  readonly denied: readonly string[];
  /** Those about which the server did not say. */
  readonly unanswered: readonly string[];
}

export async function reviewRights(
  cluster: ApiAccess,
  rights: readonly Right[],
  account?: Account,
): Promise<RightsReview> {
  const answers = await Promise.all(
    rights.map((right) => Promise.all(right.verbs.map((verb) => isAllowed(cluster, verb, right, account)))),
  );
  const withAnswer = (answer: false | undefined) =>
    rights.flatMap((right, at) => {
      const verbs = right.verbs.filter((_, i) => answers[at]?.[i] === answer);
      return verbs.length === 0 ? [] : [`${verbs.join(", ")} on ${describe(right)}`];
    });
  return { denied: withAnswer(false), unanswered: withAnswer(undefined) };
}

/** Names all that are missing. Where the server does not say, the command itself will find out. */
export async function findMissingRights(cluster: ApiAccess, rights: readonly Right[]): Promise<Failed | undefined> {
  if (cluster.isDevnet) return undefined;
  const missing = (await reviewRights(cluster, rights)).denied.map((line) => `  ${line}`);
  if (missing.length === 0) return undefined;
  return failed(exitCodes.refused, [`You lack these rights in namespace ${cluster.namespace}:`, ...missing].join("\n"));
}

const describe = ({ kind: { plural, group }, subresource, name }: Right) =>
  `${plural}${group && `.${group}`}${subresource ? `/${subresource}` : ""}${name ? ` ${name}` : ""}`;

/** Resolves with undefined if the server does not say. */
async function isAllowed(cluster: ApiAccess, verb: string, right: Right, account: Account | undefined) {
  const { kind, subresource, name } = right;
  const namespace = kind.namespaced ? cluster.namespace : undefined;
  const resourceAttributes = { namespace, verb, group: kind.group, resource: kind.plural, subresource, name };
  // The administrator of a namespace may ask about others only within it.
  const scope = account ? namespace : undefined;
  const review = account ? `${scope ? "Local" : ""}SubjectAccessReview` : "SelfSubjectAccessReview";
  const value = {
    apiVersion: "authorization.k8s.io/v1",
    kind: review,
    metadata: { namespace: scope },
    spec: { resourceAttributes, ...(account && subjectOf(account)) },
  };
  const path = `/apis/authorization.k8s.io/v1${scope ? `/namespaces/${scope}` : ""}/${review.toLowerCase()}s`;
  const answer = await sendRequest(cluster, { method: "POST", path, body: { type: "application/json", value } });
  const status = answer.kind === "ok" ? answer.body["status"] : undefined;
  return isRecord(status) && typeof status["allowed"] === "boolean" ? status["allowed"] : undefined;
}

const subjectOf = ({ namespace, name }: Account) => ({
  user: `system:serviceaccount:${namespace}:${name}`,
  groups: ["system:authenticated", "system:serviceaccounts", `system:serviceaccounts:${namespace}`],
});
