import type { VNode } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { ByteString, ConsoleCallFailure } from '../../../protocol/index.ts'
import { endedActions } from '../../actions/actions.ts'
import { useFollow, useLoad, type LiveDataSource } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { session } from '../../connection/session.ts'
import { call, open } from '../../connection/socket.ts'
import { whileVisible } from '../../connection/while-visible.ts'
import { Search, Tabs } from '../../kit/controls.tsx'
import { Card, Heading } from '../../kit/layout.tsx'
import { Await, Empty, Failed, Loading } from '../../kit/states.tsx'
import { linkTo, setParams, type ConsoleRouteParams } from '../../shell/router.ts'
import { parseKey } from '../bytes.ts'
import { ChangeList } from '../past/change-list.tsx'
import { KeyRewindDialog, type KeyRewindGoal } from '../past/rewind-dialog.tsx'
import { storeMoment } from '../past/store-timeline.ts'
import { KeyPanel } from './key-panel.tsx'
import { NewKey } from './new-key.tsx'
import { rangeParams, rangeText } from './readable-range.ts'
import { TreeList } from './tree-list.tsx'
import { ConsoleKeyTree } from './tree.ts'

/** Each prefix starts a watch, so the field waits for a pause in the typing. */
const TYPING_MS = 200
const TABS = { tree: 'Tree', changes: 'Changes' }

/** The keys with `prefix`: their tree and the panel of `key`, or with `tab` their changes. */
export function KeysView({ params }: { readonly params: ConsoleRouteParams }): VNode {
  const { prefix = '', key = '' } = params
  const tab = params['tab'] === 'changes' ? 'changes' : 'tree'
  const past = storeMoment.value
  const [isCreating, setCreating] = useState(false)
  const [goal, setGoal] = useState<KeyRewindGoal | undefined>(undefined)
  const rewindTo = (to: KeyRewindGoal['to']): void => setGoal({ prefix: parseKey(prefix), to })
  const folder = key.slice(0, key.lastIndexOf('/') + 1)
  const actions = (
    <>
      <PrefixField prefix={prefix} />
      <button class="primary" onClick={() => (past ? rewindTo(past) : setCreating(true))}>
        {past ? 'Rewind to this time' : 'New key'}
      </button>
    </>
  )
  return (
    <>
      <Heading title="Keys" actions={actions} />
      <Tabs
        tabs={TABS}
        current={tab}
        onChoose={(id) => setParams({ tab: id === 'tree' ? '' : id })}
      />
      {tab === 'changes' ? (
        <ChangeList
          key={[past?.revision, endedActions.value, prefix].join()}
          prefix={parseKey(prefix)}
          since={past}
          onRewind={rewindTo}
        />
      ) : (
        <TreeAndPanel key={past?.revision} prefix={prefix} shown={key} revision={past?.revision} />
      )}
      {isCreating && <NewKey start={folder || prefix} onClose={() => setCreating(false)} />}
      {goal && <KeyRewindDialog {...goal} onClose={() => setGoal(undefined)} />}
    </>
  )
}

function TreeAndPanel(props: {
  prefix: string
  shown: string
  revision: number | undefined
}): VNode {
  const { prefix, shown, revision } = props
  return (
    <div class="store-split">
      <Card fills>
        <Tree
          key={prefix}
          prefix={parseKey(prefix)}
          selected={parseKey(shown)}
          revision={revision}
        />
      </Card>
      {shown === '' ? (
        <Card fills>
          <Empty title="No key is selected" icon="key">
            Choose a key to see its value and its history.
          </Empty>
        </Card>
      ) : (
        <KeyPanel key={shown} storeKey={parseKey(shown)} revision={revision} />
      )}
    </div>
  )
}

function PrefixField({ prefix }: { prefix: string }): VNode {
  const [typed, setTyped] = useState(prefix)
  useEffect(() => setTyped(prefix), [prefix])
  useEffect(() => {
    if (typed === prefix) return undefined
    const timer = setTimeout(() => setParams({ prefix: typed }), TYPING_MS)
    return () => clearTimeout(timer)
  }, [typed])
  return <Search label="Jump to prefix" value={typed} onInput={setTyped} />
}

function Tree(props: {
  prefix: ByteString
  selected: ByteString
  revision: number | undefined
}): VNode {
  const { prefix, selected, revision } = props
  const tree = useMemo(() => new ConsoleKeyTree(prefix, selected), [])
  const source =
    revision === undefined ? whileVisible(keepCurrent(tree, prefix)) : readAt(tree, revision)
  const data = useFollow(source, [])
  if (data.state === 'failed' && data.failure.code === 'forbidden') {
    return <Readable failure={data.failure} />
  }
  return <Await data={data}>{() => <TreeList tree={tree} selected={selected} />}</Await>
}

/** Reading begins once the watch has started, so no change is missed. */
function keepCurrent(tree: ConsoleKeyTree, prefix: ByteString): LiveDataSource<null> {
  return async (publish, signal) => {
    const failed = new AbortController()
    const stop = AbortSignal.any([signal, failed.signal])
    const onChange = (keys: readonly ByteString[] | null): void => {
      tree.markChanged(keys)
      publish(null)
    }
    await Promise.all([
      open('store.changes', { prefix }, onChange, stop).ended,
      tree.serve((span) => call('store.folder', span, stop), stop),
    ]).finally(() => failed.abort())
  }
}

/** The past does not change, so it needs no watch. */
function readAt(tree: ConsoleKeyTree, revision: number): LiveDataSource<null> {
  return (publish, stop) => {
    // A read that failed has left its segment unread.
    tree.markChanged(null)
    publish(null)
    return tree.serve((span) => call('store.folder', { ...span, revision }, stop), stop)
  }
}

/** The store refuses a range unless all of it is allowed, so the user gets links to its ranges. */
function Readable({ failure }: { failure: ConsoleCallFailure }): VNode {
  const user = session.value?.user ?? ''
  const loaded = useLoad((signal) => call('store.readable', { user }, signal), [])
  if (loaded.state === 'loading') return <Loading />
  const ranges = valueOf(loaded) ?? []
  if (ranges.length === 0) return <Failed failure={failure} />
  return (
    <Empty title="You may not see all of these keys" icon="lock">
      Your roles let you read:
      {ranges.map((range) => (
        <a class="mono readable" href={linkTo('keys', rangeParams(range))}>
          {rangeText(range)}
        </a>
      ))}
    </Empty>
  )
}
