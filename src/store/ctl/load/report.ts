import { showId } from '../../../base/index.ts'
import { unlessUnimplemented } from '../../../client/index.ts'
import { method, type LoadResponse, type MemberLoad } from '../../../proto/index.ts'
import { CtlError } from '../ctl-error.ts'
import type { CommandContext } from '../command-context.ts'

const reportMethod = method('keelson.load.Load', 'Report')

/** The cluster's load in the last `seconds`. Rejects with CtlError if the store counts none. */
export async function readLoad(ctl: CommandContext, seconds: number): Promise<LoadResponse> {
  const client = await ctl.client()
  const load = await client
    .call(reportMethod, { seconds }, { kind: 'read' })
    .catch(unlessUnimplemented)
  if (load !== undefined) return load
  const reason = 'the endpoint is etcd'
  throw new CtlError('badFeature', `this store neither counts nor limits its load: ${reason}`)
}

/** A member that has never started has no name. */
export function memberName({ name, id }: Pick<MemberLoad, 'name' | 'id'>): string {
  return name || showId(id)
}
