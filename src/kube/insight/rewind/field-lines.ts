import { diffLines, type ShownValue } from '../../../base/diff/value-diff.ts'
import type { FieldChange } from '../../api/history/index.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

/** The change of one field, as lines for a terminal. */
export function fieldLines({ path, before, after }: FieldChange): readonly string[] {
  return diffLines(path, shown(before), shown(after))
}

function shown(value: FieldChange['before']): ShownValue | undefined {
  return value === undefined || typeof value === 'string' ? value : { json: exactText(value) }
}
