import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createCluster, failure } from "../cli/testing/api-server-fixture.ts";

const file = join(import.meta.dirname, "main.ts");

test("whoever has selected a cluster gets no experiment on this machine", async () => {
  await using cluster = await createCluster();
  const KUBECONFIG = join(cluster.home.path, "config");
  writeFileSync(KUBECONFIG, cluster.server.kubeconfig());
  const implied = await cluster.run(["region-partition"], { file, env: { KUBECONFIG } });
  expect(implied).toMatchObject(failure(2, "in the cluster:   kubectl swarm chaos region-partition"));
  const named = await cluster.run(["--context", "test", "region-partition"], { file });
  expect(named).toMatchObject(failure(3, "There is no swarm in namespace default of http://127.0.0.1"));
});
