/** A fault as an object of Chaos Mesh, and its status. */
import {
  arrayAt,
  type JsonRecord,
  type KubeObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import type { Fault } from "../experiment/steps.ts";

/**
 * Time limit for applying a fault, and for removing it: Chaos Mesh handles one pod after the other, with retries, which
 * takes seconds each on busy nodes.
 */
export const injectionTimeoutMs = 180_000;

/**
 * The runner deletes the object when the fault's time is over. In case the runner was killed, the object also has a
 * duration, which is much longer: Chaos Mesh counts from the object's creation, not from when the last pod has the
 * fault.
 */
export const buildChaosResource = (
  { name, kind, spec, ms }: Fault,
  apiVersion: string,
  namespace: string,
): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  spec: ms === undefined ? spec : { ...spec, duration: `${ms + injectionTimeoutMs}ms` },
});

type Status = JsonRecord | undefined;

export const isInjected = (object: Status): boolean =>
  arrayAt(object?.["status"], "conditions").some(
    (each) => textAt(each, "type") === "AllInjected" && textAt(each, "status") === "True",
  );

/** The injected fault and its pods: `partition: a, b ↔ c`. */
export function describeFault({ kind, spec }: Fault, object: Status): string {
  const of = (selector: string) =>
    recordsOf(object)
      .filter((record) => textAt(record, "selectorKey") === selector)
      .map(podOf)
      .toSorted()
      .join(", ");
  const arrow = { to: "→", from: "←", both: "↔" }[textAt(spec, "direction") || "to"];
  const targets = of(".Target");
  return `${textAt(spec, "action") || kind}: ${of(".")}${targets === "" ? "" : ` ${arrow} ${targets}`}`;
}

/** Pods that did not get the fault, and why. */
export function describeFailures(object: Status): string {
  const failed = recordsOf(object).flatMap((record) => {
    const last = arrayAt(record, "events").at(-1);
    return textAt(last, "type") === "Failed" ? [`${podOf(record)}: ${textAt(last, "message")}`] : [];
  });
  return failed.join("; ") || "it does not say why";
}

const recordsOf = (object: Status): readonly unknown[] => {
  const status = object?.["status"] as Status;
  return arrayAt(status?.["experiment"], "containerRecords");
};

/** A record's id is `namespace/pod` or `namespace/pod/container`. */
const podOf = (record: unknown): string => textAt(record, "id").split("/")[1] ?? "";
