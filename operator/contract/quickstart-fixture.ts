/** The quickstart's manifest, which every server admits. */
import { readQuickstartDocument } from "../api/testing/quickstart.ts";
import type { JsonRecord } from "../kube/object-types-and-accessors.ts";

export const quickstart = readQuickstartDocument() as JsonRecord;
