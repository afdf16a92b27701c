import { each, request, withHeaders, type Suite } from '../../steps.ts'
import { configMap, deployment } from './objects.ts'

const { base, collection, path, create, get, list, table } = configMap
const post = (body: string, type = 'application/json', query = '') =>
  request('POST', collection + query, body, type)
const YAML = 'application/yaml'
const HEAD = 'metadata:\n  name: a\n'
const TWICE = '{"metadata":{"name":"a"},"data":{"a":"1","a":"2"}}'
const as = (kind: string) => `application/json;as=${kind};v=v1;g=meta.k8s.io`

export const suite: Suite = {
  cases: {
    'body in YAML': post(`${HEAD}data:\n  a: "1"\n`, YAML),
    'body in YAML with a bare yes': post(`${HEAD}data:\n  a: yes\n`, YAML),
    'body in YAML with an anchor': post(`${HEAD}  labels: &l {a: b}\ndata: *l\n`, YAML),
    'body in YAML with tabs': post('metadata:\n\tname: a\n', YAML),
    'body in YAML, called JSON': post(HEAD),
    'body with a charset': post(JSON.stringify(base), 'application/json; charset=utf-8'),
    'body as a form': post('a=b', 'application/x-www-form-urlencoded'),
    'body that is empty': post(''),
    'body that is cut off': post('{"metadata":'),
    'body that is a list': post('[]'),
    'body with a repeated key': post(TWICE),
    'body with a repeated key, strictly': post(TWICE, undefined, '?fieldValidation=Strict'),
    'body without kind and version': create({ kind: undefined, apiVersion: undefined }),
    'body of another kind': create({ kind: 'Secret' }),
    'body of an unknown kind': create({ kind: 'Configmap' }),
    'body of another version': deployment.create({ apiVersion: 'extensions/v1beta1' }),
    'body with a fraction for an integer': deployment.create({ 'spec.replicas': 1.5 }),
    'body with too large an integer': deployment.create({ 'spec.replicas': 2 ** 31 }),
    ...each((accept: string) => [create(), withHeaders(get(), { accept })], {
      'answer in YAML': YAML,
      'answer in protobuf': 'application/vnd.kubernetes.protobuf',
      'answer in anything': '*/*',
      'answer in HTML': 'text/html',
      'answer in the second choice': 'text/html, application/json',
      'answer in the preferred choice': 'application/json;q=0.5, application/yaml',
      'answer as metadata': as('PartialObjectMetadata'),
      'answer as an unknown form': as('Chart'),
    }),
    'list as metadata': [
      create(),
      withHeaders(list(), { accept: as('PartialObjectMetadataList') }),
    ],
    'error in YAML': withHeaders(get(), { accept: YAML }),
    'table with objects': [create(), table('?includeObject=Object')],
    'table without objects': [create(), table('?includeObject=None')],
    'table with an unknown inclusion': table('?includeObject=All'),
    'table of nothing': table(),
    'table of a scale': [
      deployment.create(),
      withHeaders(deployment.get('/scale'), { accept: as('Table') }),
    ],
    'POST to an object': request('POST', path, base),
    'PUT to a collection': request('PUT', collection, base),
    'POST without a namespace': request('POST', '/api/v1/configmaps', base),
    'path with a trailing slash': [create(), request('GET', `${path}/`)],
    ...each((url: string) => request('GET', url), {
      'path of an unknown resource': '/api/v1/widgets',
      'path of an unknown subresource': `${path}/status`,
      'path of an unknown group': '/apis/example.com/v1/widgets',
      'path of a removed version': '/apis/extensions/v1beta1/ingresses',
      'path of an object without its namespace': '/api/v1/configmaps/a',
      'path of a node in a namespace': '/api/v1/namespaces/default/nodes',
      'list in a missing namespace': '/api/v1/namespaces/missing/configmaps',
      'discovery of the group apps': '/apis/apps',
      'discovery of the group batch': '/apis/batch',
      'discovery of the group autoscaling': '/apis/autoscaling',
      'discovery of apps/v1': '/apis/apps/v1',
      'discovery of batch/v1': '/apis/batch/v1',
      'discovery of policy/v1': '/apis/policy/v1',
      'discovery of the core group': '/api/v1',
      'discovery of a group with a beta version': '/apis/networking.k8s.io',
      'list of a beta version': '/apis/coordination.k8s.io/v1beta1/leasecandidates',
      'list of an alpha version': '/apis/internal.apiserver.k8s.io/v1alpha1/storageversions',
      'health check': '/healthz',
    }),
  },
  known: {
    'Keelson answers every unknown path with a Status, kube-apiserver these with plain text.': [
      'path of an unknown group',
      'path of a removed version',
    ],
    'Keelson has no --runtime-config, and keeps serving the alpha and beta versions of 0.1.0.': [
      'list of a beta version',
      'list of an alpha version',
    ],
  },
}
