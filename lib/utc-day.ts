/** Returns the UTC day of a time in ms since the Unix epoch, as `YYYY-MM-DD`. */
export const utcDayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);
