/** Tests, on a real API server, what a user can set whose only permission is to edit swarms. */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { readManifest } from "../../../testkit/swarm/manifests.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";

const object = readManifest("quickstart");
const { apiVersion } = object;
const checkpoint = { apiVersion, kind: "SwarmCheckpoint", metadata: { name: "one" }, spec: { swarm: "quickstart" } };
const own = { image: "validator-swarm:0.1.0" };
const image = "registry.else.example/validator-swarm:0.1.0";
const s3 = { bucket: "theirs", credentialsSecret: "any", endpoint: "https://theirs.example" };
/** Disallowed specs, keyed by the allowlist that could permit them. */
const disallowed = {
  repositories: { podTemplate: { sidecars: [{ name: "agent", image }] } },
  buckets: {
    objectStores: [{ name: "theirs", ...s3 }],
    checkpoints: { everyBlocks: 1_000, destination: { objectStore: "theirs" } },
  },
  bankEndpoints: { gateway: { institutions: [{ bic: "QSWADEFFXXX", webhook: { url: s3.endpoint } }] } },
  clusterIssuers: { tls: { issuerRef: { name: "shared", kind: "ClusterIssuer" } } },
  podAnnotations: { podTemplate: { annotations: { "sidecar.istio.io/userVolume": "[]" } } },
};

/** `upgrade` upgrades the chart with the given value. */
export async function testEditorPolicy(
  { plane, kubectl }: Suite,
  namespace: string,
  upgrade: (value: string) => Promise<unknown>,
): Promise<string> {
  const apply = async (changes: object, of = object, ...flags: string[]) => {
    const text = stringify({ ...of, spec: { ...Object(of["spec"]), ...changes } });
    const { code, stderr } = await plane.kubectl(["apply", "-n", namespace, "-f", "-", ...flags], text);
    return code === 0 ? "" : stderr;
  };
  // The server enforces a new policy only after a moment. An image that it stored meanwhile would be exempt for good.
  const isRefused = async (candidate: string) =>
    (await apply({ image: candidate }, object, "--dry-run=server")).includes(
      "an image runs with the keys of the swarm",
    );
  await pollUntil("a foreign image is refused", 30_000, () => isRefused(image));
  for (const [list, changes] of Object.entries(disallowed)) {
    const refusal = await apply({ ...own, ...changes });
    assert(refusal.includes(`.${list}.`), `${list}: ${refusal || "accepted"}`);
  }
  assert(
    (await apply({ destination: { s3 } }, checkpoint)).includes(".buckets."),
    "a checkpoint to a disallowed bucket was admitted",
  );
  assert((await apply({}, checkpoint)) === "", "a checkpoint is refused");
  assert((await apply(own)) === "", "the operator's own repository is refused");
  const warnings = await kubectl(["get", "validatingadmissionpolicies", "-o", "jsonpath={..expressionWarnings}"]);
  assert(warnings === "", warnings);

  await upgrade("imagePolicy.repositories={registry.bank.example/swarm}");
  await pollUntil("the policy has changed", 30_000, () => isRefused(`${own.image}-1`));
  assert((await apply(own)) === "", "a swarm cannot keep its image");
  await upgrade("imagePolicy.enabled=false");
  await pollUntil("any image is allowed", 30_000, async () => (await apply({ image })) === "");
  await kubectl(["delete", "-n", namespace, "vsw/quickstart", "swarmcheckpoint/one"]);
  return Object.keys(disallowed).join(", ");
}
