import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { isSecret } from '../../../../kube/api/history/hide-values.ts'
import type { ConsoleAction } from '../../../protocol/index.ts'
import { actions, isRunning, startAction } from '../../actions/actions.ts'
import { PlanView } from '../../insight/plan-view.tsx'
import { Editor } from '../../kit/editor.tsx'
import { Card, Heading } from '../../kit/layout.tsx'
import { Await, Empty } from '../../kit/states.tsx'
import { moment, namespace } from '../../kube/scope.ts'
import { RevealButton } from '../secret-values.tsx'
import { useYaml, type YamlTextModule } from '../use-yaml.ts'
import { checkSteps, objectToApply, type ApplyYamlStep } from './apply-steps.ts'
import { useDraft } from './drafts.ts'
import { manifestsOf } from './manifests.ts'
import { Problem } from './notices.tsx'
import { plannedManifest } from './planned.ts'
import { AppliedCard, StepCard } from './step-card.tsx'
import { isOwnershipConflict } from './write.ts'

/** The result of a dry run. It counts only for the input that it was made from. */
interface ApplyYamlResult {
  readonly text: string
  readonly home: string
  readonly isForced: boolean
  readonly steps: readonly ApplyYamlStep[]
  /** Why the text has no steps. */
  readonly error?: unknown
  /** The action that applies the steps. */
  readonly actionId?: string
}

/** The state of the form, and what its buttons do. */
interface ApplyYamlForm {
  readonly text: string
  readonly result: ApplyYamlResult | undefined
  /** Undefined until the result is applied, and once the user has closed its action. */
  readonly action: ConsoleAction<'kube.apply'> | undefined
  readonly isBusy: boolean
  readonly setText: (text: string) => void
  readonly check: (isForced: boolean) => void
  /** Undefined until every step has passed its dry run. */
  readonly apply: (() => void) | undefined
}

/** Creates or changes objects by server-side apply, after a dry run. */
export function ApplyView(): VNode {
  const yaml = useYaml()
  const home = namespace.value || 'default'
  return (
    <>
      <Heading title="Apply YAML">
        Separate objects with <code>---</code>. Those without a namespace go into{' '}
        <code>{home}</code>.
      </Heading>
      {moment.value === undefined ? (
        <Await data={yaml}>{(loaded) => <Panes yaml={loaded} home={home} />}</Await>
      ) : (
        <Empty title="Nothing can be changed in a view of the past" icon="clock" />
      )}
    </>
  )
}

function useForm(yaml: YamlTextModule, home: string): ApplyYamlForm {
  const [draft, setDraft] = useDraft('apply')
  const [last, setResult] = useState<ApplyYamlResult | undefined>(undefined)
  const [isBusy, setBusy] = useState(false)
  // An applied text stays in the editor, but is no longer a draft to be warned about.
  const [typed, setTyped] = useState('')
  const text = draft?.text ?? typed
  const result = last?.text === text && last.home === home ? last : undefined
  const action = actions.value.find(({ id }) => id === result?.actionId) as ApplyYamlForm['action']
  useEffect(() => {
    if (action?.state !== 'done') return
    setTyped(text)
    setDraft()
  }, [action?.state])
  const run = (
    isForced: boolean,
    work: () => Promise<Pick<ApplyYamlResult, 'steps' | 'actionId'>>,
  ): void => {
    const input = { text, home, isForced }
    setBusy(true)
    void work()
      .then((made) => setResult({ ...input, ...made }))
      .catch((error: unknown) => setResult({ ...input, steps: [], error }))
      .finally(() => setBusy(false))
  }
  const check = (isForced: boolean): void =>
    run(isForced, async () => ({
      steps: await checkSteps(manifestsOf(yaml.fromYaml(text), home), isForced),
    }))
  const apply = ({ steps, isForced }: ApplyYamlResult): void =>
    run(isForced, async () => {
      const objects = steps.map(objectToApply)
      return { steps: [], actionId: await startAction('kube.apply', { objects, isForced }) }
    })
  const setText = (changed: string): void => {
    setTyped(changed)
    setDraft(changed === '' ? undefined : { text: changed })
  }
  const isReady = result !== undefined && isApplicable(result)
  return {
    text,
    result,
    action,
    isBusy: isBusy || (action !== undefined && isRunning(action)),
    setText,
    check,
    apply: isReady ? () => apply(result) : undefined,
  }
}

function isApplicable({ steps }: ApplyYamlResult): boolean {
  return steps.length > 0 && steps.every(({ state }) => state === 'checked' || state === 'waiting')
}

function Panes({ yaml, home }: { yaml: YamlTextModule; home: string }): VNode {
  const { text, result, action, isBusy, setText, check, apply } = useForm(yaml, home)
  const buttons = (
    <>
      <button disabled={isBusy} onClick={() => check(false)}>
        Dry run
      </button>
      <button class="primary" disabled={isBusy || apply === undefined} onClick={apply}>
        {result?.isForced === true ? 'Apply by force' : 'Apply'}
      </button>
    </>
  )
  return (
    <div class="apply">
      <Card fills title="YAML" actions={buttons}>
        <Editor label="YAML to apply" text={text} isYaml onChange={setText} />
      </Card>
      <section class="steps" aria-label="Result" aria-busy={isBusy}>
        {action ? (
          action.report.applied.map((object) => <AppliedCard object={object} />)
        ) : result === undefined || result.actionId !== undefined ? (
          <Empty title="Start with a dry run">The server then says what would change.</Empty>
        ) : (
          <Steps result={result} onForce={() => check(true)} />
        )}
      </section>
    </div>
  )
}

function Steps({ result, onForce }: { result: ApplyYamlResult; onForce: () => void }): VNode {
  const { steps, error, home } = result
  const [isRevealed, setRevealed] = useState(false)
  const hasSecret = steps.some(({ state, manifest }) => state === 'checked' && isSecret(manifest))
  const hasConflict = steps.some((one) => one.state === 'failed' && isOwnershipConflict(one.error))
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {(hasSecret || hasConflict) && (
        <div class="row">
          {hasSecret && <RevealButton isRevealed={isRevealed} setRevealed={setRevealed} />}
          {hasConflict && <button onClick={onForce}>Dry run, taking over these fields</button>}
        </div>
      )}
      {isApplicable(result) && (
        <PlanView change={{ apply: steps.map(plannedManifest), namespace: home }} />
      )}
      {steps.map((step) => (
        <StepCard step={step} isRevealed={isRevealed} />
      ))}
    </>
  )
}
