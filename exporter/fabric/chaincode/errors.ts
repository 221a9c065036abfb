/** The chaincode's errors, one for each of `errorPrefixes`. */

import { errorPrefixes } from "./api.ts";

export const refusal = (reason: string) => new Error(errorPrefixes.refused + reason);
export const conflict = (reason: string) => new Error(errorPrefixes.conflict + reason);
export const unknown = (reason: string) => new Error(errorPrefixes.unknown + reason);
