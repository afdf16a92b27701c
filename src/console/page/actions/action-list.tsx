import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { ConsoleAction, ConsoleActionState } from '../../protocol/index.ts'
import { failureOf } from '../connection/failure.ts'
import { call } from '../connection/socket.ts'
import { Badge, Meter, type ColorTone } from '../kit/layout.tsx'
import { useFirst } from '../kit/show-more.tsx'
import { toast } from '../kit/toasts.tsx'
import { KeyRewindDialog, type KeyRewindGoal } from '../store/past/rewind-dialog.tsx'
import { actionText } from './action-text.ts'
import { actions, dismissAction, isRunning } from './actions.ts'

const STATES: Readonly<Record<ConsoleActionState, readonly [ColorTone, string]>> = {
  running: ['info', 'Running'],
  cancelling: ['info', 'Cancelling'],
  done: ['good', 'Done'],
  cancelled: ['warn', 'Cancelled'],
  failed: ['bad', 'Failed'],
}
const REMARKS_SHOWN = 4

/** The user's long actions, the newest first. A result stays until it is closed. */
export function ActionList(): VNode {
  const [undo, setUndo] = useState<KeyRewindGoal | undefined>(undefined)
  return (
    <section class="actions" aria-label="Actions">
      {actions.value.toReversed().map((action) => (
        <Action key={action.id} action={action} onUndo={setUndo} />
      ))}
      {undo && <KeyRewindDialog {...undo} onClose={() => setUndo(undefined)} />}
    </section>
  )
}

function Action(props: { action: ConsoleAction; onUndo: (goal: KeyRewindGoal) => void }): VNode {
  const { action, onUndo } = props
  const { id, state, failure } = action
  const { title, status, share, remarks } = actionText(action)
  const [tone, label] = STATES[state]
  const [shown, more] = useFirst(remarks, REMARKS_SHOWN)
  const undo = undoOf(action)
  return (
    <article aria-label={title}>
      <Badge tone={tone}>{label}</Badge>
      <div>
        <p role={state === 'failed' ? 'alert' : 'status'}>
          <strong>
            <bdi>{title}</bdi>
          </strong>{' '}
          {status} {failure?.message}
          {undo && ` A rewind to revision ${undo.to.revision} undoes it.`}
        </p>
        {isRunning(action) && share !== undefined && <Meter share={share} label="Progress" />}
        {shown.map((text) => (
          <p class="muted">
            <bdi>{text}</bdi>
          </p>
        ))}
        {more}
      </div>
      {undo && (
        <button class="small" onClick={() => onUndo(undo)}>
          Undo
        </button>
      )}
      {isRunning(action) ? (
        <button
          key="cancel"
          class="small"
          disabled={state === 'cancelling'}
          onClick={() => tellFailure(call('actions.cancel', { id }))}
        >
          Cancel
        </button>
      ) : (
        <button key="close" class="small" onClick={() => tellFailure(dismissAction(id))}>
          Close
        </button>
      )}
    </article>
  )
}

/** A rewind that has failed may have written more than it has counted. */
function undoOf(action: ConsoleAction): KeyRewindGoal | undefined {
  if (action.type !== 'store.rewind' || isRunning(action)) return undefined
  const { prefix, plannedAt, rewound, total } = action.report
  const mayHaveWritten = rewound > 0 || (action.state === 'failed' && total !== undefined)
  return mayHaveWritten ? { prefix, to: { revision: plannedAt, time: undefined } } : undefined
}

function tellFailure(request: Promise<unknown>): void {
  request.catch((error: unknown) => toast(failureOf(error).message, 'bad'))
}
