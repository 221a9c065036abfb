/** `spec.gateway.netting` (docs/integration/netting.md). */
import { z } from "zod";

export const nettingWriter = z
  .strictObject({
    reconciledUntil: z
      .string()
      .max(20)
      .regex(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
      .optional()
      .meta({
        description:
          "For recovery: the writer skips cycles up to this UTC time that it cannot rebuild, and then detects no duplicates of their payments.",
      }),
  })
  .optional()
  .meta({
    description:
      "Makes the first gateway the netting writer of the institutions that are in a netting group. Their payments then depend on that pod.",
  });
