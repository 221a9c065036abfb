/**
 * An upgrade of the operator restarts no pod, although the new one may build another pod template from the same spec.
 * So a Deployment or StatefulSet keeps the template of the former operator until this one would change its own.
 */
import { isRecord, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { mainContainer } from "../objects/containers.ts";
import { annotated } from "../objects/metadata.ts";
import { revisionAnnotation, templateAnnotation, templateOriginAnnotation } from "../objects/names.ts";

export interface TemplateOrigin {
  /** Image of the operator. */
  readonly operator: string;
  /** Generation of the resource whose spec the template is built from. */
  readonly generation: number | undefined;
}

/** Returns the object to apply: `wanted`, perhaps with the template of `known`. Other kinds are returned as they are. */
export function withRunningTemplate(
  known: StoredObject | undefined,
  wanted: KubeObject,
  origin: TemplateOrigin,
): KubeObject {
  const { spec } = wanted;
  if (annotationOf(wanted, templateAnnotation) === undefined || !isRecord(spec)) return wanted;
  const isKept = known !== undefined && mayKeep(known, wanted, origin);
  const text = `${origin.operator} ${origin.generation} ${isKept ? "kept" : "built"}`;
  const metadata = annotated(wanted.metadata, { [templateOriginAnnotation]: text });
  return { ...wanted, metadata, spec: isKept ? { ...spec, template: templateOf(known) } : spec };
}

function mayKeep(known: StoredObject, wanted: KubeObject, origin: TemplateOrigin): boolean {
  const isSame = (read: (object: KubeObject) => string | undefined) => read(known) === read(wanted);
  const [operator, generation, state] = annotationOf(known, templateOriginAnnotation)?.split(" ") ?? [];
  // The digest is of what this operator would have built, also where it kept another template.
  if (operator === origin.operator) return state === "kept" && isSame((each) => annotationOf(each, templateAnnotation));
  // Only the operator may have changed since the template was last applied.
  return (
    generation === `${origin.generation}` &&
    isSame((each) => annotationOf(each, revisionAnnotation)) &&
    isSame((each) => textAt(mainContainer(templateOf(each)), "image"))
  );
}

const annotationOf = ({ metadata }: KubeObject, name: string) => metadata.annotations?.[name];

const templateOf = ({ spec }: KubeObject) => Object(spec).template;
