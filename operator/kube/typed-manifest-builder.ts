/** Checks manifests against client-node's models at compile time. Its classes are never loaded. */
import type * as k8s from "@kubernetes/client-node";
import type { KubeObject, ObjectMeta } from "./object-types-and-accessors.ts";

/** Fields whose models are narrower than the API: quantities may be numbers, and schemas have `x-kubernetes-*` keys. */
type UncheckedField = "limits" | "requests" | "sizeLimit" | "openAPIV3Schema";

/** A model as read-only JSON: times are strings, and reserved words such as `_from` lose their underscore. */
export type Manifest<T> = T extends readonly (infer Item)[]
  ? readonly Manifest<Item>[]
  : T extends Date
    ? string
    : T extends object
      ? {
          readonly [K in keyof T as K extends `_${infer Name}` ? Name : K]: K extends UncheckedField
            ? unknown
            : Manifest<T[K]> | undefined;
        }
      : T;

/** Names of the fields, at any depth, that `Given` has and `Known` lacks. Maps with arbitrary keys are skipped. */
type UnknownFields<Given, Known> = unknown extends Known
  ? never
  : Given extends string | number | boolean | undefined
    ? never
    : Given extends readonly (infer Item)[]
      ? UnknownFields<Item, Known extends readonly (infer KnownItem)[] ? KnownItem : never>
      : string extends keyof Given
        ? never
        : {
            [K in keyof Given]-?: K extends keyof Known ? UnknownFields<Given[K], Exclude<Known[K], undefined>> : K;
          }[keyof Given];

type Rejecting<Fields> = [Fields] extends [never] ? unknown : { readonly unknownField: Fields };
type WithMetadata = { readonly metadata: ObjectMeta };
type BodyOf<Model> = Manifest<Omit<Model, "apiVersion" | "kind" | "metadata">> & WithMetadata;

/** `body` is never set; it only carries the type. */
const model = <Model>(apiVersion: string): { apiVersion: string; body?: BodyOf<Model> } => ({ apiVersion });
const models = {
  ConfigMap: model<k8s.V1ConfigMap>("v1"),
  Namespace: model<k8s.V1Namespace>("v1"),
  PersistentVolumeClaim: model<k8s.V1PersistentVolumeClaim>("v1"),
  Pod: model<k8s.V1Pod>("v1"),
  Secret: model<k8s.V1Secret>("v1"),
  Service: model<k8s.V1Service>("v1"),
  ServiceAccount: model<k8s.V1ServiceAccount>("v1"),
  Deployment: model<k8s.V1Deployment>("apps/v1"),
  StatefulSet: model<k8s.V1StatefulSet>("apps/v1"),
  PodDisruptionBudget: model<k8s.V1PodDisruptionBudget>("policy/v1"),
  NetworkPolicy: model<k8s.V1NetworkPolicy>("networking.k8s.io/v1"),
  Lease: model<k8s.V1Lease>("coordination.k8s.io/v1"),
  Event: model<k8s.EventsV1Event>("events.k8s.io/v1"),
  CustomResourceDefinition: model<k8s.V1CustomResourceDefinition>("apiextensions.k8s.io/v1"),
  Role: model<k8s.V1Role>("rbac.authorization.k8s.io/v1"),
  RoleBinding: model<k8s.V1RoleBinding>("rbac.authorization.k8s.io/v1"),
  ClusterRole: model<k8s.V1ClusterRole>("rbac.authorization.k8s.io/v1"),
  ClusterRoleBinding: model<k8s.V1ClusterRoleBinding>("rbac.authorization.k8s.io/v1"),
  MutatingAdmissionPolicy: model<k8s.V1MutatingAdmissionPolicy>("admissionregistration.k8s.io/v1"),
  MutatingAdmissionPolicyBinding: model<k8s.V1MutatingAdmissionPolicyBinding>("admissionregistration.k8s.io/v1"),
  ValidatingAdmissionPolicy: model<k8s.V1ValidatingAdmissionPolicy>("admissionregistration.k8s.io/v1"),
  ValidatingAdmissionPolicyBinding: model<k8s.V1ValidatingAdmissionPolicyBinding>("admissionregistration.k8s.io/v1"),
};
type Bodies = { [Kind in keyof typeof models]: NonNullable<(typeof models)[Kind]["body"]> };

/**
 * Adds `apiVersion` and `kind` to a body. A field that the kind lacks is a type error that names it as `unknownField`.
 * TypeScript's own check for excess properties misses spreads and the results of helpers; this one sees them, provided
 * that the helper's return type is inferred.
 */
export function buildManifest<Kind extends keyof typeof models, const Body extends Bodies[Kind] & WithMetadata>(
  kind: Kind,
  body: Body & NoInfer<Rejecting<UnknownFields<Body, Bodies[Kind]>>>,
): KubeObject {
  const fields: WithMetadata = body;
  return { apiVersion: models[kind].apiVersion, kind, ...fields };
}
