import type { JsonValue } from '../../proto/index.ts'
import type { LabelSelector } from './generated/meta.ts'
import { selectorMatches, type Labels } from './objects/selectors.ts'

/** {@link selectorMatches} for the untyped fields of an object in its canonical form. */
export function labelsMatch(
  selector: JsonValue | undefined,
  labels: JsonValue | undefined,
): boolean {
  return selectorMatches(selector as LabelSelector | undefined, labels as Labels | undefined)
}
