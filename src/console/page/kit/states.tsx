import type { ComponentChildren, VNode } from 'preact'
import type { ConsoleCallFailure } from '../../protocol/index.ts'
import type { Loadable } from '../connection/loadable.ts'
import { connection } from '../connection/socket.ts'
import { Icon, type IconName } from './icon.tsx'

const TITLES: Readonly<Record<ConsoleCallFailure['code'], string>> = {
  forbidden: 'You lack permission to see this',
  unauthenticated: 'Your credentials were refused',
  notFound: 'Not found',
  expired: 'The store no longer keeps this history',
  unavailable: 'Unavailable; trying again',
  invalid: 'This cannot be shown',
}

/** Stands for data that is on its way. */
export function Loading(): VNode {
  return (
    <div class="state loading" role="status">
      <span class="spinner" />
      Loading…
    </div>
  )
}

interface EmptyStateProps {
  readonly title: string
  readonly icon?: IconName
  /** What the user can do about it. */
  readonly children?: ComponentChildren
}

/** Says that there is nothing to show. */
export function Empty({ title, icon = 'empty', children }: EmptyStateProps): VNode {
  return (
    <div class="state" role="status">
      <Icon name={icon} />
      <strong>{title}</strong>
      {children !== undefined && <p>{children}</p>}
    </div>
  )
}

/** Says why data cannot be shown. */
export function Failed({
  failure: { code, message },
}: {
  readonly failure: ConsoleCallFailure
}): VNode {
  return (
    <Empty title={TITLES[code]} icon={code === 'forbidden' ? 'lock' : 'warning'}>
      {message}
    </Empty>
  )
}

interface AwaitProps<Value> {
  readonly data: Loadable<Value>
  readonly children: (value: Value) => ComponentChildren
}

/** Draws data once it is there, and until then the reason why it is not. */
export function Await<Value>({ data, children }: AwaitProps<Value>): VNode {
  if (data.state === 'loading') return <Loading />
  if (data.state === 'failed') return <Failed failure={data.failure} />
  // The loss of the connection has a banner for the whole page.
  const staleBy = connection.value === 'open' ? data.staleBy : undefined
  return (
    <>
      {staleBy && (
        <p class="banner warn" role="status">
          This may be out of date: {staleBy.message}
        </p>
      )}
      {children(data.value)}
    </>
  )
}
