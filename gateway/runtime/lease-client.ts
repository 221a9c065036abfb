/** Reads and writes one Kubernetes Lease, which is all that a gateway needs of the API server. */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { z } from "zod";
import { hybridPreferred } from "../../lib/net/key-exchange.ts";
import type { GatewayConfig } from "./config.ts";

const leaseSchema = z.object({
  metadata: z.looseObject({
    resourceVersion: z.string().optional(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
  spec: z.looseObject({ holderIdentity: z.string().optional(), renewTime: z.string().nullish() }).optional(),
});
export type Lease = z.infer<typeof leaseSchema>;

/** Methods reject if the API server is unreachable or refuses. */
export interface LeaseClient {
  readonly name: string;
  /** A Lease that does not exist has no `resourceVersion`; writing it creates it. */
  read(): Promise<Lease>;
  write(lease: Lease): Promise<Lease | "conflict">;
}

const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";
const TIMEOUT_MS = 4_000;

/** Read for each request, because tokens are rotated. */
async function readCredentials(kubeconfig: string | undefined) {
  if (kubeconfig !== undefined) {
    const content = await readFile(kubeconfig, "utf8");
    if (!content.startsWith("{")) throw new Error(`${kubeconfig} is not JSON`);
    const { clusters, users } = JSON.parse(content);
    const { server, "certificate-authority-data": ca } = clusters[0].cluster;
    return { server, ca: Buffer.from(ca, "base64"), token: users[0].user.token };
  }
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "443" } = process.env;
  const [ca, token] = await Promise.all(["ca.crt", "token"].map((file) => readFile(`${SERVICE_ACCOUNT}/${file}`)));
  return { server: `https://${host.includes(":") ? `[${host}]` : host}:${port}`, ca, token };
}

export function createLeaseClient({
  namespace,
  name,
  kubeconfig,
}: NonNullable<GatewayConfig["webhookLease"]>): LeaseClient {
  /** Returns undefined for an `expected` error status. */
  async function call(method: string, expected: readonly number[], lease?: Lease): Promise<Lease | undefined> {
    const { server, ca, token } = await readCredentials(kubeconfig);
    const url = `${server}/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/${name}`;
    const headers = { authorization: `Bearer ${token}`.trim(), "content-type": "application/json" };
    // Leases hold no secret, and the API server may lack a hybrid that banks must use.
    const sent = request(url, { ...hybridPreferred, method, ca, headers, signal: AbortSignal.timeout(TIMEOUT_MS) }).on(
      "error",
      () => {},
    );
    sent.end(lease && JSON.stringify({ apiVersion: "coordination.k8s.io/v1", kind: "Lease", ...lease }));
    const [response] = await once(sent, "response");
    const body = await text(response);
    if (expected.includes(response.statusCode)) return undefined;
    if (response.statusCode >= 300) throw new Error(`${method} ${url}: ${response.statusCode} ${body.slice(0, 500)}`);
    return leaseSchema.parse(JSON.parse(body));
  }
  return {
    name,
    read: async () => (await call("GET", [404])) ?? { metadata: { namespace, name } },
    // A PUT creates a missing Lease. Unlike a POST, it can be permitted for one name.
    // If another gateway has just created it, the missing version gets 422.
    write: async (lease) =>
      (await call("PUT", lease.metadata.resourceVersion ? [409] : [409, 422], lease)) ?? "conflict",
  };
}
