// The calls for the past of keys. Like the others, they have only the rights of the session.
import { latin1ToBytes, unlessAborted } from '../../../../base/index.ts'
import { ObjectKeyError, prefix as withPrefix, type KeySpan } from '../../../../client/index.ts'
import type { ConsoleKeyPastCalls } from '../../../protocol/index.ts'
import {
  CallError,
  type ConsoleActionHandler,
  type ConsoleCallHandlers,
  type ConsoleStoreAccess,
} from '../../call.ts'
import { byteString, revisionNumber, wholeNumber } from '../params.ts'
import { findRevision } from './revision-at.ts'
import { readRevisions } from './revisions.ts'
import { describeOutcome, describePlan } from './rewind.ts'

/** The handlers of those calls. */
export const keyPastHandlers: ConsoleCallHandlers<ConsoleKeyPastCalls, ConsoleStoreAccess> = {
  async *'store.revisionAt'(goal, { client, signal }) {
    const request =
      'time' in goal
        ? { time: Math.max(wholeNumber(goal.time, 'the time'), 1), agoMs: 0 }
        : { time: 0, agoMs: wholeNumber(goal.agoMs, 'the duration') }
    yield await findRevision(client, request, signal)
  },

  async *'store.revisions'({ prefix, since, until }, { client, signal }) {
    const bounds = { since: revisionNumber(since), until: revisionNumber(until) }
    yield await readRevisions(client, spanOf(prefix), bounds, signal)
  },

  async *'store.rewindPlan'({ prefix, revision }, { client, signal }) {
    const plan = client.planRewind(spanOf(prefix), revisionNumber(revision), { signal })
    yield await describePlan(await plan.catch(explainObjects))
  },
}

/** The rewind of a prefix, as a long action. */
export const rewindKeys: ConsoleActionHandler<'store.rewind', ConsoleStoreAccess> = (
  params,
  { client },
) => {
  const { prefix } = params
  const span = spanOf(prefix)
  const revision = revisionNumber(params.revision)
  const plannedAt = revisionNumber(params.plannedAt)
  const report = { prefix, plannedAt, total: undefined, rewound: 0, skipped: [], skippedCount: 0 }
  return {
    report,
    async run(tell, signal) {
      // The plan's own signal would also abort its transactions, and leave their outcome unknown.
      const planning = client.planRewind(span, revision, { plannedAt }).catch(explainObjects)
      const plan = await unlessAborted(planning, signal)
      const total = plan.counts.create + plan.counts.update + plan.counts.delete
      tell({ ...report, total })
      const outcome = await plan.apply({
        signal,
        onProgress: ({ rewound, skipped }) =>
          tell({ ...report, total, rewound, skippedCount: skipped }),
      })
      tell({ ...report, total, ...describeOutcome(outcome) })
    },
  }
}

function spanOf(prefix: unknown): KeySpan {
  return withPrefix(latin1ToBytes(byteString(prefix, 'the prefix')))
}

function explainObjects(error: unknown): never {
  if (!(error instanceof ObjectKeyError)) throw error
  const advice = 'Choose another prefix, or restore an object from its History tab.'
  throw new CallError('invalid', `This would change the keys of Kubernetes objects. ${advice}`)
}
