import type { VNode } from 'preact'
import { durationText } from '../kit/format.ts'
import { now } from '../kit/now.ts'
import { moment } from './scope.ts'

/** The time since a timestamp of the API. It counts on, except in a view of the past. */
export function Age({ since }: { readonly since: string | null | undefined }): VNode | null {
  if (typeof since !== 'string') return null
  const time = Date.parse(since)
  return (
    <time dateTime={since} title={new Date(time).toLocaleString()}>
      {durationText((moment.value?.time ?? now.value) - time)}
    </time>
  )
}
