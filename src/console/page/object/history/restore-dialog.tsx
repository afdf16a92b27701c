import type { VNode } from 'preact'
import type { JsonObject } from '../../../../proto/index.ts'
import type { ConsoleObjectRef, RewindChange, RewindDiff } from '../../../protocol/index.ts'
import { startAction } from '../../actions/actions.ts'
import { useLoad } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { call } from '../../connection/socket.ts'
import { PlanView } from '../../insight/plan-view.tsx'
import { Dialog } from '../../kit/dialog.tsx'
import { Icon } from '../../kit/icon.tsx'
import { Badge } from '../../kit/layout.tsx'
import { Await, Empty } from '../../kit/states.tsx'
import { ObjectDiff } from '../object-diff.tsx'

const BADGES = {
  create: <Badge tone="good">To be created</Badge>,
  update: <Badge tone="info">To be changed</Badge>,
  delete: <Badge tone="bad">To be deleted</Badge>,
}

interface RewindDialogProps {
  readonly target: ConsoleObjectRef
  readonly revision: number
  readonly onClose: () => void
}

/** `keelson rewind` to a revision: the diff beside its plan, and the question. */
export function RestoreDialog({ target, revision, onClose }: RewindDialogProps): VNode {
  const loaded = useLoad((signal) => call('kube.rewindDiff', { target, revision }, signal), [])
  const diff = valueOf(loaded)
  const restore = async (): Promise<void> => {
    if (diff === undefined) return
    await startAction('kube.rewind', { target, revision: diff.revision, digest: diff.digest })
  }
  return (
    <Dialog
      title={`Restore ${target.name} as at revision ${diff?.revision ?? revision}?`}
      action="Restore"
      isWide
      isDisabled={diff === undefined || diff.changes.length === 0 || diff.obstacle !== undefined}
      onConfirm={restore}
      onClose={onClose}
    >
      <Await data={loaded}>{(found) => <Preview target={target} diff={found} />}</Await>
    </Dialog>
  )
}

function Preview({ target, diff }: { target: ConsoleObjectRef; diff: RewindDiff }): VNode {
  const { changes, notes, obstacle, revision } = diff
  return (
    <>
      {notes.map(({ type, text }) => (
        <p class={type === 'lost' ? 'banner bad' : 'banner muted'}>
          <strong>{type === 'lost' ? 'Cannot be restored' : 'Not restored'}:</strong> {text}
        </p>
      ))}
      {changes.length === 0 ? (
        <Empty title="There is nothing to restore" icon="clock" />
      ) : (
        <div class="beside">
          <div class="changes">
            {changes.map((change) => (
              <Change change={change} isOpen={changes.length === 1} />
            ))}
          </div>
          {obstacle === undefined && <PlanView change={{ rewind: { target, revision } }} />}
        </div>
      )}
    </>
  )
}

function Change({ change, isOpen }: { change: RewindChange; isOpen: boolean }): VNode {
  const { action, object, error } = change
  const pair = change as Record<'before' | 'after', JsonObject | undefined>
  return (
    <details open={isOpen || error !== undefined}>
      <summary>
        <Icon name="chevron" />
        <strong>{object}</strong>
        {error === undefined ? BADGES[action] : <Badge tone="bad">Refused</Badge>}
      </summary>
      {error !== undefined && <p class="banner bad">{error}</p>}
      <ObjectDiff before={pair.before} after={pair.after} isRevealed={false} />
    </details>
  )
}
