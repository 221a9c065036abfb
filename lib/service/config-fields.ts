/** Fields that the configurations of several programs have. */
import { z } from "zod";
import { logLevels } from "./log.ts";

export const path = z.string().min(1).max(4_096);
export const host = z.string().min(1).describe("Address to listen on; `::` for all.");
export const port = z.int().min(0).max(65_535).describe("Port to listen on; 0: any free port.");
export const url = z.url({ protocol: /^https?$/ }).describe("Its address, with `http` or `https`.");

export const tlsFiles = z.strictObject({
  cert: path.describe("PEM file with the own certificate and its chain."),
  key: path.describe("PEM file with the certificate's private key."),
  ca: path.describe("PEM file with the authorities that the other side's certificate is verified against."),
});

/** The field `log`, which a program follows with `followLogLevel`. */
export const logging = z
  .strictObject({
    level: z.enum(logLevels).optional().meta({
      description:
        "Lowest level that is written to standard output. Changes apply without a restart. Default: the variable `LOG_LEVEL`, or else info.",
    }),
  })
  .prefault({})
  .meta({ description: "Logging." });
