/** Ends the translation of a rule that Keelson cannot carry out as it is written. */
export class Unsupported extends Error {}

/** Throws {@link Unsupported} unless the condition holds. */
export function demand(holds: boolean, message: string): asserts holds {
  if (!holds) throw new Unsupported(message)
}

/** Says which field of an object is set but not among the known ones, if any is. */
export function describeUnknown(object: object, known: readonly string[]): string | undefined {
  const field = Object.keys(object).find((name) => !known.includes(name))
  return field && `the field ${field} is not supported`
}

/** Throws {@link Unsupported} for a field that would otherwise be ignored. */
export function demandKnown(object: object, known: readonly string[]): void {
  const message = describeUnknown(object, known)
  if (message !== undefined) throw new Unsupported(message)
}

/** A user's text for a message: quoted, and cut to a readable length. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}...` : text)
}
