import type { AllMembersSample } from '../../../protocol/index.ts'
import { useFollow, type LiveDataSource } from '../../connection/follow.ts'
import type { Loadable } from '../../connection/loadable.ts'
import { session } from '../../connection/session.ts'
import { open } from '../../connection/socket.ts'
import { whileVisible } from '../../connection/while-visible.ts'
import { memberHealth, type MemberHealth } from './member-health.ts'

/** Publishes only changes, so that a view of thousands of pods is not drawn for each sample. */
const changes: LiveDataSource<readonly MemberHealth[]> = async (publish, signal) => {
  if (session.peek()?.hasStore !== true) return
  let last = ''
  const onSample = (sample: AllMembersSample): void => {
    const health = memberHealth(sample)
    const text = JSON.stringify(health)
    if (text !== last) publish(health)
    last = text
  }
  await open('store.members', null, onSample, signal).ended
}

/** The live health of the members. It never loads in a session without access to the store. */
export function useMemberHealth(): Loadable<readonly MemberHealth[]> {
  return useFollow(whileVisible(changes), [session.value])
}
