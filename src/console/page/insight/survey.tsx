import type { VNode } from 'preact'
import type {
  ConsoleObjectRef,
  ConsoleWhyAllReport,
  ConsoleWhyFinding,
} from '../../protocol/index.ts'
import { matching } from '../cluster/model/collections.ts'
import { Search } from '../kit/controls.tsx'
import { countText, plural } from '../kit/format.ts'
import { Badge, Card, Heading, type ColorTone } from '../kit/layout.tsx'
import { Limit } from '../kit/limit.tsx'
import { useFirst } from '../kit/show-more.tsx'
import { Await, Empty } from '../kit/states.tsx'
import { Age } from '../kube/age.tsx'
import { objectLink } from '../kube/links.ts'
import { moment, namespace } from '../kube/scope.ts'
import { linkTo, setParams, type ConsoleRouteParams } from '../shell/router.ts'
import { CauseSteps } from './cause.tsx'
import { useSurvey, type ConsoleDiagnosisState } from './use-survey.ts'

const SHOWN = { onOverview: 5, inView: 50, objects: 6 }
const STORE_CHECKS = ['members', 'quorum']
const TONES: Readonly<Record<string, ColorTone>> = { failure: 'bad', ok: 'info' }

/** The worst findings of `keelson why`, one line each. */
export function SurveyCard(): VNode {
  const surveyed = useSurvey()
  const early = findingsWithoutSurvey(surveyed)
  const draw = (survey: ConsoleWhyAllReport): VNode => {
    const { findings } = survey
    const more = findings.length - SHOWN.onOverview
    return (
      <>
        {findings.length > 0 && [
          <FindingRows findings={findings.slice(0, SHOWN.onOverview)} />,
          <a href={linkTo('why')}>
            {more > 0 ? `and ${countText(more)} more` : 'Details and fixes'}
          </a>,
        ]}
        <Limits {...survey} />
      </>
    )
  }
  return (
    <Card title="What is wrong" actions={<Freshness {...surveyed} />}>
      {early.length > 0 && <FindingRows findings={early} />}
      <Await data={surveyed.data}>{draw}</Await>
    </Card>
  )
}

/** All findings, each with its objects, its chain and its fix. */
export function SurveyView({ params }: { readonly params: ConsoleRouteParams }): VNode {
  if (moment.value === undefined) return <Present query={params['q'] ?? ''} />
  return <Empty title="Checks are not available in a view of the past" icon="clock" />
}

function Present({ query }: { query: string }): VNode {
  const surveyed = useSurvey()
  const search = <Search label="Search" value={query} onInput={(q) => setParams({ q })} />
  return (
    <>
      <Heading title="What is wrong" actions={[<Freshness {...surveyed} />, search]}>
        <code>keelson why {namespace.value === '' ? '-A' : `-n ${namespace.value}`}</code>
      </Heading>
      {findingsWithoutSurvey(surveyed).map((one) => (
        <FindingCard key={one.message} {...one} />
      ))}
      <Await data={surveyed.data}>{(survey) => <Findings survey={survey} query={query} />}</Await>
    </>
  )
}

function Findings({ survey, query }: { survey: ConsoleWhyAllReport; query: string }): VNode {
  const found = matching(survey.findings, query, searchText)
  const [shown, more] = useFirst(found, SHOWN.inView)
  return (
    <>
      {query !== '' && (
        <p class="muted">
          {found.length} of {plural(survey.findings.length, 'finding')}
        </p>
      )}
      {shown.map((one) => (
        <FindingCard key={one.message} {...one} />
      ))}
      {more}
      <Card>
        <Limits {...survey} />
      </Card>
    </>
  )
}

function Freshness({ data, time, isOutdated, isRunning, repeat }: ConsoleDiagnosisState): VNode {
  return (
    <>
      {isOutdated && <Badge tone="warn">Out of date</Badge>}
      {time !== undefined && data.state === 'ready' && (
        <small class="muted">
          <Age since={new Date(time).toISOString()} /> ago
        </small>
      )}
      <button class="small" disabled={isRunning} onClick={repeat}>
        {isRunning ? 'Checking…' : 'Check again'}
      </button>
    </>
  )
}

/** A member that is down may be the reason why no survey has succeeded yet. */
function findingsWithoutSurvey({
  data,
  ofMembers,
}: ConsoleDiagnosisState): readonly ConsoleWhyFinding[] {
  return data.state === 'ready' ? [] : ofMembers
}

function FindingRows({ findings }: { findings: readonly ConsoleWhyFinding[] }): VNode {
  return (
    <ul class="troubles">
      {findings.map((one) => (
        <FindingRow key={one.message} {...one} />
      ))}
    </ul>
  )
}

function FindingRow({
  check,
  level,
  message,
  objects: [first, ...others],
}: ConsoleWhyFinding): VNode {
  return (
    <li>
      <Level name={level} />
      <span>
        {STORE_CHECKS.includes(check) && <a href={linkTo('members')}>Store</a>}
        {first && <Subject {...first} />}{' '}
        {others.length > 0 && (
          <a href={linkTo('why', { q: message })}>
            <small>+{countText(others.length)}</small>
          </a>
        )}
      </span>
      <span>{message}</span>
    </li>
  )
}

function FindingCard(finding: ConsoleWhyFinding): VNode {
  const [objects, more] = useFirst(finding.objects, SHOWN.objects)
  return (
    <article class="card finding">
      <h2>
        <Level name={finding.level} /> {finding.message}
      </h2>
      <div class="row">
        {objects.map((one) => (
          <Subject {...one} />
        ))}
        {more}
      </div>
      <CauseSteps {...finding} />
    </article>
  )
}

function Level({ name }: { name: string }): VNode {
  return <Badge tone={TONES[name] ?? 'warn'}>{name}</Badge>
}

function Subject(object: ConsoleObjectRef): VNode {
  return (
    <span>
      <a href={objectLink(object, object)}>{object.name}</a>{' '}
      <small class="muted">
        {object.kind + (object.namespace ? ` in ${object.namespace}` : '')}
      </small>
    </span>
  )
}

/** The only place that says "no finding", so that those words never stand alone. */
function Limits({ findings, checked, unchecked, unread, doubt }: ConsoleWhyAllReport): VNode {
  return (
    <div class="limits">
      {doubt !== undefined && (
        <p class="banner warn" role="status">
          {doubt}
        </p>
      )}
      {findings.length === 0 && doubt === undefined && (
        <strong>No finding in what was checked.</strong>
      )}
      {findings.length === 0 && <Limit title="Checked" items={checked} tone="muted" />}
      <Limit title="Not checked" items={unchecked} tone="muted" />
      <Limit title="Could not read" items={unread} tone="warn" />
    </div>
  )
}

function searchText({ level, message, objects }: ConsoleWhyFinding): string {
  return [level, message, ...objects.flatMap((one) => [one.kind, one.namespace, one.name])].join(
    ' ',
  )
}
