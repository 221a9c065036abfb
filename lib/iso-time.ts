import { z } from "zod";

const schema = z.union([z.iso.date(), z.iso.datetime({ offset: true })]);

/** Parses `2027-03-01` (the start of that day in UTC) or `2027-03-01T09:30:00Z` to ms since the Unix epoch. */
export const parseIsoTime = (text: string | undefined): number | undefined =>
  schema.safeParse(text).success ? Date.parse(text ?? "") : undefined;
