import { closestWord } from '../../../base/index.ts'

/** A suggestion if a known word is close to the given one. `prefix` comes before that word. */
export function spellingHint(
  given: string,
  known: readonly string[],
  prefix = '',
): string | undefined {
  const meant = closestWord(given, known)
  return meant === undefined ? undefined : `Did you mean ${prefix}${meant}?`
}

/** The hint for a value of `what`, such as a flag, that is not one of `choices`. */
export function choiceHint(what: string, given: string, choices: readonly string[]): string {
  const list = `${what} takes one of ${choices.join(', ')}.`
  const suggestion = spellingHint(given, choices)
  return suggestion === undefined ? list : `${suggestion} ${list}`
}
