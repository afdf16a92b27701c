import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { ConsoleStoreLeaseInfo, HexId } from '../../../protocol/index.ts'
import { useLoad } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { call } from '../../connection/socket.ts'
import { DataTable, type DataTableColumn } from '../../kit/data-table.tsx'
import { Dialog } from '../../kit/dialog.tsx'
import { countText, plural } from '../../kit/format.ts'
import { Card, Facts, Meter } from '../../kit/layout.tsx'
import { now } from '../../kit/now.ts'
import { Await, Empty } from '../../kit/states.tsx'
import { toast } from '../../kit/toasts.tsx'
import { linkTo } from '../../shell/router.ts'
import { keyText } from '../bytes.ts'
import { countdownText } from './pacing.ts'
import { useLease, type TimedStoreLeaseInfo } from './sampled.ts'

const DIALOG_KEYS = 8

const KEY_COLUMNS: readonly DataTableColumn<string>[] = [
  {
    title: 'Key',
    cell: (key) => (
      <a class="mono" href={linkTo('keys', { key })}>
        {key}
      </a>
    ),
  },
]

/** A lease's remaining time, which counts down between two samples. */
export function Countdown({ lease }: { readonly lease: TimedStoreLeaseInfo }): VNode {
  const left = Math.max(lease.ttl - Math.floor(Math.max(now.value - lease.time, 0) / 1000), 0)
  return (
    <div class="countdown">
      <span>{countdownText(left)}</span>
      <Meter share={left / lease.grantedTtl} label="Time to live" />
    </div>
  )
}

interface LeasePanelProps {
  readonly id: HexId
  readonly onRevoked: () => void
}

/** A lease with its keys. */
export function LeasePanel({ id, onRevoked }: LeasePanelProps): VNode {
  const data = useLease(id, true)
  const lease = valueOf(data)
  const [isAsking, setAsking] = useState(false)
  const actions = lease && <button onClick={() => setAsking(true)}>Revoke</button>
  return (
    <Card fills title={<span class="mono">{id}</span>} actions={actions}>
      <Await data={data}>
        {(found) =>
          found ? (
            <Details lease={found} />
          ) : (
            <Empty title="This lease has expired or was revoked" icon="clock" />
          )
        }
      </Await>
      {isAsking && <RevokeDialog id={id} onRevoked={onRevoked} onClose={() => setAsking(false)} />}
    </Card>
  )
}

/** The panel's sample may be half a minute old, so the dialog reads the keys itself. */
function RevokeDialog({
  id,
  onRevoked,
  onClose,
}: LeasePanelProps & { onClose: () => void }): VNode {
  const [refusals, setRefusals] = useState(0)
  const data = useLoad((stop) => call('store.lease', { id, withKeys: true }, stop), [refusals])
  const lease = valueOf(data)
  const revoke = async (): Promise<void> => {
    if (!(await call('store.revoke', { id, keysDigest: lease?.keysDigest ?? '' }))) {
      setRefusals(refusals + 1)
      throw new Error('The keys of the lease have changed meanwhile, so it was not revoked.')
    }
    toast('Revoked the lease')
    onRevoked()
  }
  return (
    <Dialog
      title="Revoke this lease?"
      action="Revoke"
      isDestructive
      isDisabled={!lease}
      onConfirm={revoke}
      onClose={onClose}
    >
      <p class="mono">{id}</p>
      <Await data={data}>
        {(found) =>
          found ? <DoomedKeys {...found} /> : <p>This lease has expired or was revoked.</p>
        }
      </Await>
    </Dialog>
  )
}

function DoomedKeys({ keys, keyCount }: ConsoleStoreLeaseInfo): VNode {
  const named = keys.slice(0, DIALOG_KEYS)
  return (
    <div>
      <p>It has {plural(keyCount, 'key')}. Its keys are deleted with it.</p>
      {named.map((key) => (
        <p class="mono">
          <bdi>{keyText(key)}</bdi>
        </p>
      ))}
      {keyCount > named.length && (
        <p class="muted">and {countText(keyCount - named.length)} more</p>
      )}
    </div>
  )
}

function Details({ lease }: { lease: TimedStoreLeaseInfo }): VNode {
  const { grantedTtl, keys, keyCount } = lease
  const cut = keys.length < keyCount ? `; the first ${countText(keys.length)} are shown` : ''
  const facts = {
    'Time to live': <Countdown lease={lease} />,
    'Granted for': countdownText(grantedTtl),
    Keys: countText(keyCount) + cut,
  }
  return (
    <>
      <Facts of={facts} />
      {keyCount === 0 ? (
        <Empty title="No key is attached" icon="key" />
      ) : (
        <DataTable
          label="Attached keys"
          columns={KEY_COLUMNS}
          items={keys.map(keyText)}
          keyOf={String}
        />
      )}
    </>
  )
}
