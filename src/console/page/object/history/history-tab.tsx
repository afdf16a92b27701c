import type { VNode } from 'preact'
import { useMemo, useRef, useState } from 'preact/hooks'
import {
  ObjectVersionReader,
  type ObjectHistoryVersion,
} from '../../../../kube/api/history/object-version-reader.ts'
import type { KubeObject, ObjectName, Resource } from '../../../../kube/api/objects/resource.ts'
import { useLoad } from '../../connection/follow.ts'
import { Card } from '../../kit/layout.tsx'
import { Await, Empty } from '../../kit/states.tsx'
import { moment } from '../../kube/scope.ts'
import { pastOf } from './past-lists.ts'
import { RestoreDialog } from './restore-dialog.tsx'
import { VersionRow } from './version-row.tsx'

/** Each version costs two requests. */
const PAGE = 25

interface HistoryTabProps {
  readonly kind: Resource
  readonly name: ObjectName
  readonly object: KubeObject | undefined
  readonly isRevealed: boolean
}

/** The versions of an object that the store still has, also after its deletion. */
export function HistoryTab({ kind, name, object, isRevealed }: HistoryTabProps): VNode {
  const reader = useMemo(() => new ObjectVersionReader(kind, name), [])
  const [count, setCount] = useState(PAGE)
  const [hasStatus, setHasStatus] = useState(true)
  const [restored, setRestored] = useState<number | undefined>(undefined)
  const at = moment.value && Number(moment.value.resourceVersion)
  const inputs = [at, count, object?.metadata.resourceVersion]
  const loaded = useLoad((signal) => reader.read(pastOf(signal), at, count), inputs)
  // The list stays on the screen while a newer one loads.
  const shown = useRef(loaded)
  if (loaded.state !== 'loading') shown.current = loaded
  const toggle = (
    <label class="row">
      <input type="checkbox" checked={hasStatus} onChange={() => setHasStatus(!hasStatus)} />
      Status updates
    </label>
  )
  const draw = (versions: readonly ObjectHistoryVersion[]): VNode => (
    <div class="scroller">
      <ol class="versions" aria-label="Versions">
        {versions.map((one) => (
          <VersionRow
            key={one.revision}
            version={one}
            hasStatus={hasStatus}
            isRevealed={isRevealed}
            onRestore={at === undefined ? setRestored : undefined}
          />
        ))}
      </ol>
      <End last={versions.at(-1)} onMore={() => setCount(count + PAGE)} />
    </div>
  )
  return (
    <Card fills title="Versions, the newest first" actions={toggle}>
      <Await data={shown.current}>{draw}</Await>
      {restored !== undefined && (
        <RestoreDialog
          target={{ apiVersion: kind.apiVersion, kind: kind.kind, ...name }}
          revision={restored}
          onClose={() => setRestored(undefined)}
        />
      )}
    </Card>
  )
}

function End({
  last,
  onMore,
}: {
  last: ObjectHistoryVersion | undefined
  onMore: () => void
}): VNode | null {
  if (last === undefined) {
    return (
      <Empty title="No version of this object was found" icon="clock">
        It has never existed, or it was deleted long ago. The store compacts old history.
      </Empty>
    )
  }
  if (last.type === 'created') return null
  return (
    <p class="versions-end muted">
      {last.type === 'oldest' ? (
        'Earlier versions are gone, because the store has compacted its history.'
      ) : (
        <button onClick={onMore}>Older versions</button>
      )}
    </p>
  )
}
