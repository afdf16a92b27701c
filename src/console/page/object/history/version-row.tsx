import type { VNode } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { FieldChange } from '../../../../kube/api/history/changes.ts'
import {
  changeOf,
  type ObjectHistoryVersion,
} from '../../../../kube/api/history/object-version-reader.ts'
import type { JsonValue } from '../../../../proto/index.ts'
import { plural } from '../../kit/format.ts'
import { Icon } from '../../kit/icon.tsx'
import { Badge } from '../../kit/layout.tsx'
import { moment } from '../../kube/scope.ts'
import { timeText } from '../../time/time-text.ts'
import { ObjectDiff } from '../object-diff.tsx'

/** A closed row shows this many fields, and this much of each value. */
const SHOWN = { fields: 4, characters: 60 }
const ESTIMATED = 'This time is estimated from the last Lease renewal before the write.'
const BADGES = {
  created: <Badge tone="good">Created</Badge>,
  deleted: <Badge tone="bad">Deleted</Badge>,
  oldest: <Badge tone="muted">Oldest version kept</Badge>,
  changed: undefined,
}

interface VersionRowProps {
  readonly version: ObjectHistoryVersion
  /** Whether a write that changes only the status is shown. */
  readonly hasStatus: boolean
  readonly isRevealed: boolean
  /** Asks whether to rewind to a revision. Undefined where that is not offered. */
  readonly onRestore: ((revision: number) => void) | undefined
}

/** One write: when, by which manager, and to which fields. It opens to a diff. */
export function VersionRow({
  version,
  hasStatus,
  isRevealed,
  onRestore,
}: VersionRowProps): VNode | null {
  const { revision, type, time, isTimeEstimated } = version
  const [isOpen, setOpen] = useState(false)
  const { fields, writer } = useMemo(() => changeOf(version, isRevealed), [version, isRevealed])
  const isStatus = fields.length > 0 && fields.every(({ path }) => path.startsWith('status.'))
  if (isStatus && !hasStatus) return null
  const how = [writer?.operation, writer?.subresource].filter(Boolean).join(' of ')
  return (
    <li>
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>
          <Icon name="chevron" />
          <span title={isTimeEstimated ? ESTIMATED : undefined}>
            {time === undefined ? '–' : `${isTimeEstimated ? '≈ ' : ''}${timeText(time)}`}
            <small>revision {revision}</small>
          </span>
          <span>
            {writer ? <strong>{writer.manager}</strong> : <span class="muted">Not recorded</span>}
            <small>{how}</small>
          </span>
          <span>{BADGES[type] ?? <Fields fields={fields} isOpen={isOpen} />}</span>
        </summary>
        {isOpen && <Detail version={version} isRevealed={isRevealed} onRestore={onRestore} />}
      </details>
    </li>
  )
}

function Fields({ fields, isOpen }: { fields: readonly FieldChange[]; isOpen: boolean }): VNode {
  if (fields.length === 0) return <span class="muted">Only the field managers changed</span>
  const shown = isOpen ? fields : fields.slice(0, SHOWN.fields)
  const more = fields.length - shown.length
  return (
    <>
      {shown.map(({ path, before, after }) => (
        <span class="field mono">
          {path} {before !== undefined && <del>{valueText(before)}</del>}{' '}
          {after !== undefined && <ins>{valueText(after)}</ins>}
        </span>
      ))}
      {more > 0 && <small>and {plural(more, 'more field')}</small>}
    </>
  )
}

function valueText(value: JsonValue): string {
  const text = typeof value === 'string' && value !== '' ? value : JSON.stringify(value)
  return text.length > SHOWN.characters ? `${text.slice(0, SHOWN.characters)}…` : text
}

function Detail({ version, isRevealed, onRestore }: Omit<VersionRowProps, 'hasStatus'>): VNode {
  const { type, revision, time, before, object } = version
  const isDeletion = type === 'deleted'
  const pair = isDeletion ? { before: object, after: undefined } : { before, after: object }
  const resourceVersion = String(isDeletion ? revision - 1 : revision)
  return (
    <div class="version-detail">
      <ObjectDiff {...pair} isRevealed={isRevealed} />
      <div class="row">
        {onRestore && (
          <button class="small" onClick={() => onRestore(Number(resourceVersion))}>
            {isDeletion ? 'Restore as before the deletion' : 'Restore this version'}
          </button>
        )}
        {time !== undefined && (
          <button class="small" onClick={() => (moment.value = { resourceVersion, time })}>
            Show the cluster just {isDeletion ? 'before' : 'after'} this
          </button>
        )}
      </div>
    </div>
  )
}
