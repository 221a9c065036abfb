/** The gateways' access to their Lease, with the permissions of `manifests/webhooks.yaml`. */
import { expect } from "vitest";
import { createLeaseClient } from "../../../gateway/runtime/lease-client.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { manifestPath } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";
import { namespace, type Suite } from "../api-clients-fixture.ts";
import { writeAccountKubeconfig } from "./operator-process.ts";

export async function testWebhookLease(suite: Suite<ControlPlane>): Promise<void> {
  const name = "production-webhooks";
  await suite.kubectl(["apply", "-n", namespace, "-f", manifestPath("webhooks")]);
  await suite.kubectl(["delete", "-n", namespace, "lease", name]);
  const kubeconfig = await writeAccountKubeconfig(suite, namespace, name);
  const client = createLeaseClient({ namespace, name, kubeconfig });
  await eventually(() => client.read());
  const missing = await client.read();
  const claim = (holderIdentity: string) => client.write({ ...missing, spec: { holderIdentity } });
  expect(await claim("first")).toMatchObject({ spec: { holderIdentity: "first" } });
  expect(await claim("second")).toBe("conflict");
  const other = { namespace, name: "other" };
  await expect(createLeaseClient({ ...other, kubeconfig }).write({ metadata: other })).rejects.toThrow(": 403");
}
