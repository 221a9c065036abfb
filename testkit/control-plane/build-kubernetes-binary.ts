/** Builds Kubernetes and Helm as one program. */
import { existsSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildPrograms } from "../programs/build-third-party-binaries.ts";

export interface Binary {
  /** Runs as `hyper NAME [flags]`. */
  readonly path: string;
  readonly kubectl: string;
  readonly helm: string;
  /** The program that holds a pod's namespaces. */
  readonly pause: string;
}

/** Programs for the users of a cluster. */
export type Tools = Pick<Binary, "kubectl" | "helm">;

/** With `KUBERNETES=newest` in the environment the newest release that can be built, otherwise the usual one. */
export async function buildBinary(progress: (line: string) => void): Promise<Binary> {
  const release = process.env["KUBERNETES"] === "newest" ? "newest" : "go";
  const { hyper, pause } = await buildPrograms(["hyper", "pause"], progress, release);
  /** The program acts as the component by whose name it is called. */
  const linkAs = (name: string): string => {
    const link = join(dirname(hyper), name);
    if (!existsSync(link)) symlinkSync("hyper", link);
    return link;
  };
  return { path: hyper, kubectl: linkAs("kubectl"), helm: linkAs("helm"), pause };
}
