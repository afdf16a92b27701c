import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { printable } from '../../../base/printable.ts'
import type { KubeObject } from '../../../kube/api/objects/resource.ts'
import type { ConsoleWhyCause } from '../../protocol/index.ts'
import { useFollow, type LiveDataSource } from '../connection/follow.ts'
import { call } from '../connection/socket.ts'
import { whileVisible } from '../connection/while-visible.ts'
import { Icon } from '../kit/icon.tsx'
import { Limit } from '../kit/limit.tsx'
import { toast } from '../kit/toasts.tsx'

/** An object changes many times in a row, and only its last state is worth explaining. */
const SETTLE_MS = 300
/** A cause often lies in other objects, whose changes no watch of this one reports. */
const AGAIN_MS = 10_000
const TONES = { fault: 'bad', underWay: 'info', undecided: 'warn' }

/** Why an object does not work. Null if nothing is wrong, and undefined until that is known. */
function useCause(object: KubeObject): ConsoleWhyCause | null | undefined {
  const { apiVersion, kind, metadata } = object
  const target = { apiVersion, kind, namespace: metadata.namespace, name: metadata.name }
  const source: LiveDataSource<ConsoleWhyCause | null> = async (publish, signal) => {
    for (let waitMs = SETTLE_MS; ; waitMs = AGAIN_MS) {
      await new Promise((resolve) => setTimeout(resolve, waitMs))
      publish(await call('kube.why', { target, wantsSince: true }, signal))
    }
  }
  const cause = useFollow(whileVisible(source), [metadata.uid, metadata.resourceVersion])
  // The last answer stays on the screen while a newer one loads.
  const shown = useRef<ConsoleWhyCause | null | undefined>(undefined)
  const failure =
    cause.state === 'failed' ? cause.failure : cause.state === 'ready' && cause.staleBy
  if (failure) shown.current = failure.code === 'notFound' ? null : undecided(failure.message)
  else if (cause.state === 'ready') shown.current = cause.value
  return shown.current
}

function undecided(reason: string): ConsoleWhyCause {
  const summary = `Cannot tell whether anything has failed: ${reason}`
  return { summary, verdict: 'undecided', chain: [], unread: [] }
}

/** The way from an object's symptom to its cause, and its fix; nothing if all is well. */
export function CauseCard({ object }: { readonly object: KubeObject }): VNode | null {
  const cause = useCause(object)
  if (!cause) return null
  const { summary, verdict, unread } = cause
  return (
    <section class={`card cause ${TONES[verdict]}`} aria-label="Cause">
      <h2>
        <Icon name={verdict === 'underWay' ? 'clock' : 'warning'} />
        {summary}
      </h2>
      <CauseSteps {...cause} />
      <Limit title="Could not read" items={unread} tone="warn" />
    </section>
  )
}

const OWN_CONTEXT =
  "The command uses kubectl's current context. Check that it selects this cluster."

/** The chain of a cause, and its commands. */
export function CauseSteps({
  chain,
  since,
  remedy,
  fix,
  notes = [],
  look,
}: Omit<ConsoleWhyCause, 'verdict' | 'summary' | 'unread'>): VNode {
  return (
    <dl class="cause-steps">
      {chain.length > 0 && [
        <dt>Chain</dt>,
        <dd>
          <ol>
            {chain.map((link) => (
              <li>{link}</li>
            ))}
          </ol>
        </dd>,
      ]}
      {since !== undefined && [<dt>Since</dt>, <dd>{since}</dd>]}
      {remedy && [<dt>Advice</dt>, <dd>{remedy}</dd>]}
      {fix !== undefined && [<dt>Fix</dt>, <Command text={fix} />]}
      {fix !== undefined && [...notes, OWN_CONTEXT].map((note) => [<dt>Note</dt>, <dd>{note}</dd>])}
      {look !== undefined && [<dt>Look</dt>, <Command text={look} />]}
    </dl>
  )
}

/** The command quotes cluster data and is pasted into a terminal, so it must be printable. */
function Command({ text }: { text: string }): VNode {
  const command = printable(text)
  return (
    <dd class="command">
      <code>{command}</code>
      <button class="small" onClick={() => void copy(command)}>
        Copy
      </button>
    </dd>
  )
}

async function copy(command: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(command)
    toast('Copied the command')
  } catch {
    toast('The browser denied access to the clipboard. Select the command and copy it.', 'bad')
  }
}
