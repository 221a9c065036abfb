/** Fields of commands' JSON output, each with its description. */
import { z } from "zod";

export const text = (description: string) => z.string().meta({ description });
export const flag = (description: string) => z.boolean().meta({ description });
export const count = (description: string) => z.int().min(0).meta({ description });
export const amount = (description: string) => z.number().min(0).meta({ description });
