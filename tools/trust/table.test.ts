/** The table has a row for everything that exists, and for nothing else. The slow tests beside this one try the rows. */
import { expect, test } from "vitest";
import { kinds } from "../../operator/api/crd/definitions.ts";
import { withEdits } from "../../operator/api/testing/invalid-specs.ts";
import type { KubeObject } from "../../operator/kube/object-types-and-accessors.ts";
import { containerOfComponent } from "../../operator/objects/names.ts";
import { expand, fieldsOfRow, resourceFields } from "./fields.ts";
import { fields, operations, ports } from "./table.ts";
import { podsIn } from "./testing/pods.ts";
import { compare, declaredPorts, objectsOfAllComponents, operationsByServer } from "./testing/surfaces.ts";

async function checkOperations(plant?: Parameters<typeof operationsByServer>[0]) {
  return Object.entries(await operationsByServer(plant)).flatMap(([server, existing]) =>
    compare(
      existing,
      operations[server as keyof typeof operations].flatMap(({ calls }) => calls.flatMap(expand)),
    ),
  );
}

const checkPorts = (objects: readonly KubeObject[]) =>
  compare(
    declaredPorts(objects),
    ports.flatMap(({ port }) => expand(port)),
  );

const checkFields = (crds = kinds) =>
  compare(
    resourceFields(crds).flatMap(({ kind, path, isLeaf }) => (isLeaf ? `${kind} ${path}` : [])),
    fields.flatMap(fieldsOfRow),
  );

test("every HTTP route, gRPC method and rpc method has one row", async () => {
  expect(await checkOperations()).toEqual([]);
});

test("every port of every component has one row", () => {
  const objects = objectsOfAllComponents();
  const components = new Set(podsIn(objects).map(({ component }) => component));
  expect(components).toEqual(new Set(Object.keys(containerOfComponent)));
  expect(checkPorts(objects)).toEqual([]);
});

test("every field of the four resources has one row", () => {
  expect(checkFields()).toEqual([]);
});

test("a planted route, port or field is found, and so is a row without its field", async () => {
  const hidden = { schema: { hide: true } };
  expect(await checkOperations((app) => app.delete("/debug", hidden, () => ""))).toEqual([
    "DELETE /debug has no row in tools/trust/table.ts",
  ]);
  const [pod, ...others] = objectsOfAllComponents();
  const debugged = withEdits(pod, { "spec.containers.0.ports.0": { name: "debug", containerPort: 9229 } });
  expect(checkPorts([debugged as KubeObject, ...others])).toEqual([
    "validator debug has no row in tools/trust/table.ts",
  ]);
  const archive = "0.schema.properties.spec.properties.archive.properties";
  const planted = { [`${archive}.purge`]: { type: "boolean" }, [`${archive}.intervalSeconds`]: undefined };
  expect(checkFields(withEdits(kinds, planted) as typeof kinds)).toEqual([
    "ValidatorSwarm archive.purge has no row in tools/trust/table.ts",
    "ValidatorSwarm archive.intervalSeconds has a row, and does not exist",
  ]);
});
