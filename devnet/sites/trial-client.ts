/** The trial client of a site. It is stored before the manifest is applied, so that the banks' folders are complete at once. */

import type { IssuedCertificate } from "../../operator/certificates/authority.ts";
import { createTrialClient, filesOfClient } from "../../operator/certificates/trial-keys.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { pathOf, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { institutionKeys, swarmLabels, trialClientFiles } from "../../operator/objects/names.ts";

/** Returns the one in the swarm's Secret. If there is none, it stores `wanted`, or else a new one. */
export async function ensureTrialClient(
  { api, namespace, name: swarm }: { readonly api: ApiClient; readonly namespace: string; readonly name: string },
  signal: AbortSignal,
  wanted?: IssuedCertificate,
): Promise<IssuedCertificate> {
  const name = institutionKeys(swarm);
  const request = { path: pathOf(secrets, namespace, name), signal, deadlineMs: 10_000 };
  const found = await api.request({ ...request, method: "GET" });
  const file = (key: string) => atob(found.kind === "ok" ? textAt(found.body["data"], key) : "");
  const stored = { certificate: file(trialClientFiles.cert), key: file(trialClientFiles.key) };
  if (stored.certificate !== "") return stored;
  const client = wanted ?? (await createTrialClient());
  const data = Object.fromEntries(Object.entries(filesOfClient(client)).map(([key, text]) => [key, btoa(text)]));
  const metadata = { name, labels: swarmLabels(swarm, "gateway") };
  const secret = { apiVersion: "v1", kind: "Secret", type: "Opaque", metadata, data };
  const written = await api.request(
    found.kind === "ok"
      ? { ...request, method: "PATCH", body: { type: "application/merge-patch+json", value: { data } } }
      : {
          ...request,
          method: "POST",
          path: pathOf(secrets, namespace),
          body: { type: "application/json", value: secret },
        },
  );
  if (written.kind === "failed") throw new Error(`Secret ${name} cannot be written: ${written.failure.message}.`);
  return client;
}
