/** The archive's volume over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { statusError } from "../../devnet/api-server/responses.ts";
import { persistentVolumeClaims } from "../kube/kinds.ts";
import { readClaim } from "../objects/volume.ts";
import { formatSize } from "../plan/storage/resize.ts";
import { ensureArchivers } from "./followers.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const { fixture, context, all } = await createSwarmFixture("quickstart", persistentVolumeClaims);
afterAll(() => fixture[Symbol.asyncDispose]());

/** Returns the claim's request afterwards, and the refusal if there is one. */
async function ask(size: string, storageClassName: string | null = "slow") {
  const archive = {
    ...context.spec.archive!,
    destination: { pvc: { size, ...(storageClassName && { storageClassName }) } },
  };
  const chain = { genesis: "{}", anchor: "", identities: [] };
  const result = await ensureArchivers({ ...context, spec: { ...context.spec, archive } }, chain);
  const message = result.kind === "refused" ? result.message : "";
  // The quickstart's archive has no stores for its zones.
  return [formatSize(readClaim(all()[0]!).requested), message.startsWith("Private payments") ? "" : message];
}

test("a size that is refused or not reached can be withdrawn; a shrink and another class are answered", async () => {
  expect(await ask("2Gi")).toEqual(["2Gi", ""]);
  expect(await ask("2Gi", null)).toEqual(["2Gi", expect.stringContaining("has no volume yet")]);
  const path = { resource: "/v1/persistentvolumeclaims", namespace: "bank", name: all()[0]!.metadata.name };
  fixture.server.objects.merge(path, { status: { phase: "Bound", capacity: { storage: "2Gi" } } }, "provisioner");

  fixture.server.admission(({ resource }) =>
    resource === path.resource ? statusError(403, "Forbidden", "its class cannot resize") : undefined,
  );
  expect(await ask("9Gi")).toEqual(["2Gi", expect.stringMatching(/its class cannot resize.*set it back to 2Gi/)]);
  expect(await ask("2Gi")).toEqual(["2Gi", ""]);
  fixture.server.admission(() => undefined);

  expect(await ask("1Gi")).toEqual(["2Gi", expect.stringContaining("cannot shrink to 1Gi")]);
  expect(await ask("2Gi", "fast")).toEqual(["2Gi", expect.stringContaining('keeps its StorageClass "slow"')]);
  expect(await ask("9Gi")).toEqual(["9Gi", ""]);
  expect(await ask("2Gi")).toEqual(["2049Mi", ""]);
});
