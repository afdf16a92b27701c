import { withFields } from '../../../../kube/api/json.ts'
import { asJson, keyOf, type KubeObject } from '../../../../kube/api/objects/resource.ts'
import { referencesOf } from '../../../../kube/api/references/index.ts'
import { scalarsOf, type ObjectSummaryFacts } from '../model/facts.ts'
import type { ObjectSummarySheet, SummarySheetTable } from './sheet.ts'

const SHOWN_ELSEWHERE = /^(name|age|created ?at)$/i
const NO_VALUE = /^(|<none>|<unset>|N\/A)$/

/** The columns that `kubectl get -o wide` prints, the other plain fields, and the references. */
export function anyKindSheet(object: KubeObject, printed: ObjectSummaryFacts): ObjectSummarySheet {
  const json = asJson(object)
  const columns = Object.entries(printed).filter(
    ([title, text = '']) => !SHOWN_ELSEWHERE.test(title) && !NO_VALUE.test(text),
  )
  const titles = new Set(columns.map(([title]) => lettersOf(title)))
  const fields = Object.entries({
    ...scalarsOf(withFields(json, { apiVersion: undefined, kind: undefined })),
    ...scalarsOf(json['status']),
    ...scalarsOf(json['spec']),
  }).filter(([title]) => !titles.has(lettersOf(title)) && title !== 'Observed generation')
  return { facts: Object.fromEntries([...columns, ...fields]), tables: [referenceTable(object)] }
}

/** Each object that an object needs, with the fields that name it. */
export function referenceTable(object: KubeObject): SummarySheetTable {
  const groups = Map.groupBy(
    referencesOf(object),
    (one) => `${one.group} ${one.kind} ${keyOf(one)}`,
  )
  const rows = [...groups.values()].flatMap((references) => {
    const [to] = references
    if (to === undefined) return []
    const text = to.namespace === object.metadata.namespace ? to.name : keyOf(to)
    return [[{ text, to }, to.kind, references.map(({ path }) => path)]]
  })
  return { title: 'References', columns: ['Name', 'Kind', 'Field'], rows }
}

function lettersOf(title: string): string {
  return title.toLowerCase().replaceAll(/[ -]/g, '')
}
