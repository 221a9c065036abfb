/**
 * The deadlines of what a swarm's pods mount. The operator reads them, whoever issues the certificates, because an
 * archiver is not scraped, and a checkpoint's pod does not live long enough.
 */
import { bundleDeadlines, chainDeadlines } from "../../lib/service/certificate-deadlines.ts";
import type { Deadline } from "../../lib/service/deadlines.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { secrets } from "../kube/kinds.ts";
import { pathOf, textAt } from "../kube/object-types-and-accessors.ts";
import { createRouteReader } from "../observe/outgoing-route.ts";

interface Mounted {
  readonly namespace: string;
  /** Names of the Secrets with the swarm's certificates. */
  readonly names: readonly string[];
  readonly outgoing: ValidatorSwarmSpec["outgoing"];
}

/** What cannot be read now keeps its deadlines in `before`, so that a fault of the API server ends no alert. */
export async function readMountedDeadlines(
  { api, signal }: { readonly api: ApiClient; readonly signal: AbortSignal },
  { namespace, names, outgoing }: Mounted,
  before: readonly Deadline[],
): Promise<Deadline[]> {
  async function ofSecret(name: string): Promise<Deadline[]> {
    const path = pathOf(secrets, namespace, name);
    const found = await api.request({ method: "GET", path, signal, deadlineMs: 10_000 });
    if (found.kind === "failed") return before.filter((deadline) => deadline.name === name);
    const read = (key: string) => Buffer.from(textAt(found.body["data"], key), "base64").toString();
    return chainDeadlines(
      { kind: "swarm-certificate", party: "", name },
      { cert: read("tls.crt"), ca: read("ca.crt") },
    );
  }
  async function ofAuthorities(): Promise<Deadline[]> {
    const kind = "outgoing-authority";
    if (!outgoing?.trustedAuthorities) return [];
    try {
      const { authorities } = await createRouteReader(api)(namespace, { ...outgoing, proxy: undefined }, signal);
      return authorities.flatMap((pem, at) =>
        bundleDeadlines({ kind, party: "", name: `trustedAuthorities[${at}]` }, pem),
      );
    } catch {
      return before.filter((deadline) => deadline.kind === kind);
    }
  }
  return (await Promise.all([...names.map(ofSecret), ofAuthorities()])).flat();
}
