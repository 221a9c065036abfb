/** Asks the API server whether the user has the rights that a long command will need, before it begins. */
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

/** Names all that are missing. Where the server does not say, the command itself will find out. */
export async function findMissingRights(cluster: ApiAccess, rights: readonly Right[]): Promise<Failed | undefined> {
  if (cluster.isDevnet) return undefined;
  const lines = await Promise.all(
    rights.map(async (right) => {
      const denied = await Promise.all(right.verbs.map((verb) => isDenied(cluster, verb, right)));
      const verbs = right.verbs.filter((_, i) => denied[i]);
      return verbs.length === 0 ? [] : [`  ${verbs.join(", ")} on ${describe(right)}`];
    }),
  );
  const missing = lines.flat();
  if (missing.length === 0) return undefined;
  return failed(exitCodes.refused, [`You lack these rights in namespace ${cluster.namespace}:`, ...missing].join("\n"));
}

const describe = ({ kind: { plural, group }, subresource, name }: Right) =>
  `${plural}${group && `.${group}`}${subresource ? `/${subresource}` : ""}${name ? ` ${name}` : ""}`;

async function isDenied(cluster: ApiAccess, verb: string, { kind, subresource, name }: Right): Promise<boolean> {
  const { namespace } = cluster;
  const resourceAttributes = { namespace, verb, group: kind.group, resource: kind.plural, subresource, name };
  const value = {
    apiVersion: "authorization.k8s.io/v1",
    kind: "SelfSubjectAccessReview",
    spec: { resourceAttributes },
  };
  const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
  const answer = await sendRequest(cluster, { method: "POST", path, body: { type: "application/json", value } });
  const status = answer.kind === "ok" ? answer.body["status"] : undefined;
  return isRecord(status) && status["allowed"] === false;
}
