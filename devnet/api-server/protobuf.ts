/** Reads the protobuf bodies that kubectl sends, for example with `kubectl create configmap` and `kubectl drain`. */
import { type DescMessage, fromBinary, toJson } from "@bufbuild/protobuf";
import { isObject, type JsonObject } from "./json.ts";
import {
  ConfigMapSchema,
  DeleteOptionsSchema,
  EnvelopeSchema,
  EvictionSchema,
  SecretSchema,
} from "./proto/kubernetes/v1/objects_pb.js";

export const protobufType = "application/vnd.kubernetes.protobuf";

const magic = Buffer.from("k8s\0");
const messages: Readonly<Record<string, DescMessage>> = {
  ConfigMap: ConfigMapSchema,
  DeleteOptions: DeleteOptionsSchema,
  Eviction: EvictionSchema,
  Secret: SecretSchema,
};

/** Returns the object as JSON; undefined when the body is invalid, or of a kind that is not read in this form. */
export function readProtobuf(body: Uint8Array): JsonObject | undefined {
  if (!magic.equals(body.subarray(0, magic.length))) return undefined;
  try {
    const { typeMeta, raw } = fromBinary(EnvelopeSchema, body.subarray(magic.length));
    const { apiVersion = "", kind = "" } = typeMeta ?? {};
    // The request handler refuses every write of a namespace and says why, so its fields are not needed.
    if (kind === "Namespace") return { apiVersion, kind };
    const message = Object.hasOwn(messages, kind) ? messages[kind] : undefined;
    const object = message && toJson(message, fromBinary(message, raw));
    return isObject(object) ? { apiVersion, kind, ...object } : undefined;
  } catch {
    return undefined;
  }
}
