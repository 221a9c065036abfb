/**
 * An upgrade of the operator restarts no pod, although the new one may build another pod template from the same spec.
 * So a Deployment or StatefulSet keeps the template of the former operator until this one would change its own.
 */
import { hash } from "node:crypto";
import { isRecord, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { mainContainer } from "../objects/containers.ts";
import { annotated } from "../objects/metadata.ts";
import { revisionAnnotation, templateOriginAnnotation } from "../objects/names.ts";

export interface TemplateOrigin {
  /** Image of the operator. */
  readonly operator: string;
  /** The resource whose spec the template is built from. */
  readonly owner: Pick<StoredObject, "metadata"> & { readonly spec?: unknown };
  /** Gives a revision of the former operator this one's name for it. */
  readonly nameOf?: (revision: string) => string;
}

/** Returns the object to apply: `wanted`, perhaps with the template of `known`. Other kinds are returned as they are. */
export function withRunningTemplate(
  known: StoredObject | undefined,
  wanted: KubeObject,
  origin: TemplateOrigin,
): KubeObject {
  const { spec } = wanted;
  if (templateOf(wanted) === undefined || !isRecord(spec)) return wanted;
  const isKept = known !== undefined && mayKeep(known, wanted, origin);
  const text = [origin.operator, ...versionOf(origin), isKept ? "kept" : "built", digestOf(templateOf(wanted))].join(
    " ",
  );
  const metadata = annotated(wanted.metadata, { [templateOriginAnnotation]: text });
  return { ...wanted, metadata, spec: isKept ? { ...spec, template: templateOf(known) } : spec };
}

function mayKeep(known: StoredObject, wanted: KubeObject, origin: TemplateOrigin): boolean {
  const isSame = (read: (object: KubeObject) => string | undefined) => read(known) === read(wanted);
  const [operator, generation, digest, state, built] = annotationOf(known, templateOriginAnnotation)?.split(" ") ?? [];
  // The last digest is of what this operator would have built, also where it kept another template.
  if (operator === origin.operator) return state === "kept" && built === digestOf(templateOf(wanted));
  // Only the operator may have changed since the template was last applied.
  const { nameOf = (revision) => revision } = origin;
  const [presentGeneration, presentDigest] = versionOf(origin);
  return (
    (generation === presentGeneration || digest === presentDigest) &&
    isSame((each) => nameOf(annotationOf(each, revisionAnnotation) ?? "")) &&
    isSame((each) => textAt(mainContainer(templateOf(each)), "image"))
  );
}

/**
 * Two signs that a spec is unchanged. Its generation also counts a pause around the upgrade, and its digest also the
 * defaults that a newer CRD stores.
 */
function versionOf({ owner: { metadata, spec } }: TemplateOrigin): readonly [generation: string, digest: string] {
  const { paused: _, ...rest } = Object(spec);
  return [`${metadata.generation}`, digestOf(rest)];
}

const digestOf = (value: unknown) => hash("sha256", JSON.stringify(value)).slice(0, 16);

const annotationOf = ({ metadata }: KubeObject, name: string) => metadata.annotations?.[name];

const templateOf = ({ spec }: KubeObject) => Object(spec).template;
