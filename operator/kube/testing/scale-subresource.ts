/** Scale subresource of the faulty server, over `spec.replicas`, `status.replicas` and `status.selector`. */

import { type ObjectPath, type ObjectStorage, type Reply, statusReply } from "./api-server-store.ts";
import type { Verb } from "./faults.ts";
import { isObject, type Json, type JsonObject } from "./field-ownership.ts";

/** Reads a scale, or sets its replicas by a merge patch or a whole `Scale` object. */
export function handleScale(
  objects: ObjectStorage,
  verb: Verb,
  path: ObjectPath,
  body: JsonObject,
  manager: string,
): Reply {
  if (verb === "get") return scaleOf(objects.get(path));
  if (verb !== "patch" && verb !== "update") return statusReply(405, "MethodNotAllowed", "not for a scale");
  const asked = part(body["spec"])["replicas"];
  const meta = part(body["metadata"]);
  const resourceVersion = meta["resourceVersion"];
  const patch: JsonObject = {
    ...(resourceVersion === undefined ? {} : { metadata: { resourceVersion } }),
    ...(asked === undefined ? {} : { spec: { replicas: asked } }),
  };
  // Like the real server, tracks fields set through a subresource separately from the manager's others.
  return scaleOf(objects.merge(path, patch, `${manager}/scale`));
}

const part = (value: Json | undefined): JsonObject => (isObject(value) ? value : {});

function scaleOf({ status, body }: Reply): Reply {
  if (status !== 200) return { status, body };
  const [spec, reported] = [part(body["spec"]), part(body["status"])];
  const { name = "", namespace = "", uid = "", resourceVersion = "" } = part(body["metadata"]);
  return {
    status,
    body: {
      apiVersion: "autoscaling/v1",
      kind: "Scale",
      metadata: { name, namespace, uid, resourceVersion },
      spec: { replicas: spec["replicas"] ?? 0 },
      status: { replicas: reported["replicas"] ?? 0, selector: reported["selector"] ?? "" },
    },
  };
}
