/** The garbage collector's setting for a process that hosts a devnet's API server, operator and kubelet. */
import { setFlagsFromString } from "node:v8";

/**
 * By V8's own choice the heap may grow fourfold between full collections, which hides a leak or looks like one.
 * The flag is set at run time, because on the command line it makes Node reject the compiled code of its own modules.
 */
export const limitHeapGrowth = (): void => setFlagsFromString("--heap-growing-percent=30");
