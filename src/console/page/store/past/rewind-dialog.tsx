import type { VNode } from 'preact'
import type { ByteString, KeyRewindPlan } from '../../../protocol/index.ts'
import { SKIP_REASONS } from '../../actions/action-text.ts'
import { startAction } from '../../actions/actions.ts'
import { useLoad } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { call } from '../../connection/socket.ts'
import { Dialog } from '../../kit/dialog.tsx'
import { countText, plural } from '../../kit/format.ts'
import { Badge } from '../../kit/layout.tsx'
import { Await, Empty } from '../../kit/states.tsx'
import { pointText } from '../../time/time-text.ts'
import type { PastPoint } from '../../time/timeline.ts'
import { keyText } from '../bytes.ts'
import { KeyDifferences } from './key-differences.tsx'
import { storeMoment } from './store-timeline.ts'

const BADGES = {
  create: <Badge tone="good">To be created</Badge>,
  update: <Badge tone="info">To be changed</Badge>,
  delete: <Badge tone="bad">To be deleted</Badge>,
}

/** The keys to rewind, and the point to go back to. */
export interface KeyRewindGoal {
  readonly prefix: ByteString
  readonly to: PastPoint
}

interface KeyRewindDialogProps extends KeyRewindGoal {
  readonly onClose: () => void
}

/** `keelson rewind --prefix`: its plan, and the question. */
export function KeyRewindDialog({ prefix, to, onClose }: KeyRewindDialogProps): VNode {
  const { revision } = to
  const loaded = useLoad((stop) => call('store.rewindPlan', { prefix, revision }, stop), [])
  const plan = valueOf(loaded)
  const rewind = async (): Promise<void> => {
    if (plan === undefined) return
    await startAction('store.rewind', { prefix, revision, plannedAt: plan.plannedAt })
    storeMoment.value = undefined
  }
  return (
    <Dialog
      title={`Rewind ${prefix === '' ? 'all keys' : 'these keys'} to ${pointText(to)}?`}
      action="Rewind"
      isWide
      isDestructive={(plan?.counts.delete ?? 0) > 0}
      isDisabled={plan === undefined || plan.keys.length === 0}
      onConfirm={rewind}
      onClose={onClose}
    >
      {prefix !== '' && (
        <p>
          The keys that begin with <bdi class="mono">{keyText(prefix)}</bdi>
        </p>
      )}
      <Await data={loaded}>{(found) => <Plan plan={found} revision={revision} />}</Await>
    </Dialog>
  )
}

function Plan({ plan, revision }: { plan: KeyRewindPlan; revision: number }): VNode {
  const { counts, keys, leaseEnded, plannedAt, transactions } = plan
  const { create, update, delete: remove } = counts
  const unlisted = create + update + remove - keys.length
  const parts = Object.entries({ created: create, changed: update, deleted: remove })
    .filter(([, count]) => count > 0)
    .map(([what, count]) => `${plural(count, 'key')} will be ${what}`)
  return (
    <>
      {counts.leaseEnded > 0 && <LeftOut count={counts.leaseEnded} keys={leaseEnded} />}
      {keys.length === 0 ? (
        <Empty title="There is nothing to rewind" icon="clock" />
      ) : (
        <>
          <p>
            {parts.join(', ')}, in {plural(transactions, 'transaction')}. A key that changes after
            revision {plannedAt} stays as it is.
          </p>
          <div class="key-plan">
            <KeyDifferences
              keys={keys}
              revisions={{ before: plannedAt, after: revision }}
              badges={BADGES}
            />
          </div>
          {unlisted > 0 && <p class="muted">and {plural(unlisted, 'more key')}</p>}
        </>
      )}
    </>
  )
}

function LeftOut({ count, keys }: { count: number; keys: readonly ByteString[] }): VNode {
  return (
    <div class="banner warn notice left-out">
      <strong>Left out: {plural(count, 'key')}</strong>
      <ul>
        {keys.map((key) => (
          <li>
            <bdi class="mono">{keyText(key)}</bdi>: {SKIP_REASONS.leaseEnded}
          </li>
        ))}
        {count > keys.length && <li>and {countText(count - keys.length)} more</li>}
      </ul>
    </div>
  )
}
