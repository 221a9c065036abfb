/** `swarm preflight` against an API server without rights, classes or nodes. `e2e/kubernetes/single-cluster.e2e.ts` has those. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { createCluster, failure, parseDocumentedOutput } from "../../testing/api-server-fixture.ts";
import { preflightOutputSchema } from "../json-output-schemas.ts";

const site = join(import.meta.dirname, "../../../manifests/production/frankfurt.yaml");

test("lists all that a site lacks, and calls nothing fine that it could not check", async () => {
  await using cluster = await createCluster();
  cluster.put("/v1/secrets", "archive-store", { data: { accessKeyId: btoa("confidential") } });
  const { code, out } = await cluster.run(["preflight", "-f", site, "--json"]);
  const { result, objects } = parseDocumentedOutput(preflightOutputSchema, out);
  expect([code, result]).toEqual([1, "failed"]);
  const resultsOf = (pattern: RegExp) =>
    objects[0]?.checks.filter(({ subject }) => pattern.test(subject)).map((check) => check.result);
  expect(resultsOf(/^Secret/)).toEqual(Array(13).fill("missing"));
  expect(resultsOf(/^bucket/)).toEqual(Array(10).fill("unknown"));
  expect(resultsOf(/operator$|rights/)).not.toContain("ok");
  expect(out).toContain("It lacks secretAccessKey.");
  expect(out).not.toMatch(new RegExp(`confidential|${btoa("confidential")}`));
  expect(cluster.get("validatorswarm.io/v1alpha1/validatorswarms", "frankfurt")).toBeUndefined();
});

test("wrong arguments and files", async () => {
  await using cluster = await createCluster();
  expect(await cluster.run(["preflight", "bank", "-f", site])).toMatchObject(failure(2, "not both"));
  expect(await cluster.run(["preflight"])).toMatchObject(failure(3, "add -f FILE"));
  const unreadable = { code: 2, out: expect.stringContaining("absent.yaml: The file cannot be read.") };
  expect(await cluster.run(["preflight", "-f", "absent.yaml"])).toMatchObject(unreadable);
});
