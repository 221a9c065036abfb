import { dirname, join } from "node:path";

/**
 * Returns the directory of Node's compile cache for a bundle. It is beside the bundle, so that every swarm that runs
 * the bundle shares it, and it is removed with the bundle.
 */
export const compileCacheOf = (bundle: string) => join(dirname(bundle), "compiled");
