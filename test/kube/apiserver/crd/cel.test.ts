import t from 'tap'
import { renewBudget } from '../../../../src/kube/apiserver/cel/budget.ts'
import { celRule } from '../../../../src/kube/apiserver/cel/cel.ts'
import { ruleProblems } from '../../../../src/kube/apiserver/crd/rule-problems.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'

/** The value of a rule, as people would write it, or `error` where there is none. */
function valueOf(rule: string, self: unknown = {}): unknown {
  renewBudget()
  try {
    return celRule(rule)({ self })
  } catch {
    return 'error'
  }
}

/** Rules that hold: those of Kubernetes' own documentation, and what else its server says. */
const TRUE: Readonly<Record<string, readonly string[]>> = {
  lists: [
    '[1, 2, 3].isSorted() && ![2.0, 1.0].isSorted() && [].isSorted()',
    "['a', 'b', 'b', 'c'].isSorted()",
    '[1, 3].sum() == 4 && [1.0, 3.0].sum() == 4.0 && [].sum() == 0',
    "[duration('1m'), duration('1s')].sum() == duration('1m1s')",
    '[1, 3].min() == 1 && [1, 3].max() == 3',
    "[1, 2, 2, 3].indexOf(2) == 1 && ['a', 'b', 'b', 'c'].lastIndexOf('b') == 2",
    "[1.0].indexOf(1.1) == -1 && [].indexOf('string') == -1",
    "[1, 2, 3].includes(2) && ![1].includes(4) && 'model-a'.includes('model-a')",
    '[1, 2, 2, 3].distinct() == [1, 2, 3] && [{"a": 1}, {"a": 1}].distinct().size() == 1',
    '[1, [2, [3]]].flatten() == [1, 2, [3]] && [1, [2, [3]]].flatten(2) == [1, 2, 3]',
    '[3, 1, 2].sort() == [1, 2, 3] && [1, 2].reverse() == [2, 1] && lists.range(3) == [0, 1, 2]',
    "[1, 2, 3].slice(1, 3) == [2, 3] && ['ccc', 'a'].sortBy(s, s.size()) == ['a', 'ccc']",
    'sets.contains([1, 2], [2]) && sets.equivalent([1, 2, 2], [2, 1])',
    '!sets.intersects([1], [2]) && sets.intersects([1, 2], [2])',
    "self.ports.map(p, p.number).max() == 443 && self.names.indexOf('b') == 1",
  ],
  pairs: [
    '[1, 2, 3].all(i, v, i < v) && ![1, 0].all(i, v, (i < v)) && {"a": 1}.all(k, v, k == "a")',
    '["a", "b"].exists(i, v, i == 1 && v == "b") && [1, 1].existsOne(i, v, i + v == 2)',
    '[1, 2, 3].transformList(i, v, i * v) == [0, 2, 6]',
    '{"a": 1, "b": 2}.transformList(k, v, v > 1, k) == ["b"]',
    '{"a": 1, "b": 2}.transformMap(k, v, v > 1, v * 2) == {"b": 4}',
    '{"a": "x"}.transformMapEntry(k, v, {v: k}) == {"x": "a"}',
    '[[1], [2, 3]].all(i, l, l.all(j, v, v > i + j && l.exists(v, v > 0)))',
    'self.ports.all(i, p, self.ports.all(j, q, i == j || p.number != q.number))',
  ],
  fields: [
    'has(self.ports[0].number) && !has(self.ports[0].other) && !has((self.ports[1]).other)',
    'has(self.ports.filter(p, has(p.number) && p.number > 80)[0].number)',
    'self.ports.all(p, has([p][0].number)) && [{"a": {"b": 1}}].all(i, m, has([m][0].a.b))',
    'has({"a": 1}.a) && size(self.ports) > 0 ? has(self.ports[0].number) : false',
  ],
  texts: [
    "'abc 123'.find('[0-9]+') == '123' && 'abc 123'.find('xyz') == ''",
    "'123 abc 456'.findAll('[0-9]+') == ['123', '456']",
    "'123 abc 456'.findAll('[0-9]+', 1) == ['123'] && '123 abc 456'.findAll('xyz') == []",
    "'hello hello'.replace('he', 'we') == 'wello wello'",
    "'hello hello'.replace('he', 'we', 1) == 'wello hello' && 'hello'.charAt(4) == 'o'",
    "'%s has %d of %.2f%%'.format(['a', 3, 1.5]) == 'a has 3 of 1.50%'",
  ],
  urls: [
    "isURL('https://user:pass@example.com:80/path?query=val#fragment') && isURL('/absolute-path')",
    "!isURL('https://a:b:c/') && !isURL('../relative-path') && !isURL('')",
    "url('https://example.com:80/').getHost() == 'example.com:80' && url('/path').getHost() == ''",
    "url('https://[::1]:80/').getHost() == '[::1]:80'",
    "url('https://[::1]:80/').getHostname() == '::1' && url('https://[::1]:80/').getPort() == '80'",
    "url('https://example.com/').getPort() == '' && url('HTTPS://a/').getScheme() == 'https'",
    "url('https://example.com/path with spaces/').getEscapedPath() == '/path%20with%20spaces/'",
    "url('https://example.com').getEscapedPath() == ''",
    "url('https://a/path?k1=a&k2=b&k2=c').getQuery() == {'k1': ['a'], 'k2': ['b', 'c']}",
    "url('https://a/path?key with spaces=a+b').getQuery() == {'key with spaces': ['a b']}",
    "url('https://example.com/path?').getQuery() == {} && url('/a') == url('/a')",
  ],
  addresses: [
    "isIP('127.0.0.1') && isIP('::1') && !isIP('127.0.0.256') && !isIP(':::1')",
    "!isIP('::ffff:1.2.3.4') && !isIP('fe80::1%eth0') && !isIP('10.0.0.01')",
    "ip.isCanonical('2001:db8::abcd') && !ip.isCanonical('2001:DB8::ABCD')",
    "!ip.isCanonical('2001:db8::0:0:0:abcd') && string(ip('2001:DB8:0:0::1')) == '2001:db8::1'",
    "ip('127.0.0.1').family() == 4 && ip('::1').family() == 6 && ip('::1') == ip('0:0::1')",
    "ip('0.0.0.0').isUnspecified() && ip('::').isUnspecified() && !ip('::1').isUnspecified()",
    "ip('127.0.0.1').isLoopback() && ip('::1').isLoopback() && !ip('192.168.0.1').isLoopback()",
    "ip('224.0.0.1').isLinkLocalMulticast() && !ip('224.0.1.1').isLinkLocalMulticast()",
    "ip('ff02::1').isLinkLocalMulticast() && !ip('fd00::1').isLinkLocalMulticast()",
    "ip('169.254.169.254').isLinkLocalUnicast() && ip('fe80::1').isLinkLocalUnicast()",
    "ip('192.168.0.1').isGlobalUnicast() && !ip('255.255.255.255').isGlobalUnicast()",
    "ip('2001:db8::abcd').isGlobalUnicast() && !ip('ff00::1').isGlobalUnicast()",
    "isCIDR('192.168.0.0/16') && isCIDR('::1/128')",
    "!isCIDR('192.168.0.0/33') && !isCIDR('::1/129')",
    "cidr('192.168.0.0/24').containsIP(ip('192.168.0.1'))",
    "!cidr('192.168.0.0/24').containsIP('192.168.1.1')",
    "cidr('192.168.0.0/16').containsCIDR(cidr('192.168.10.0/24'))",
    "!cidr('192.168.1.0/24').containsCIDR('192.168.2.0/24')",
    "cidr('192.168.0.1/24').ip() == ip('192.168.0.1') && cidr('::1/128').prefixLength() == 128",
    "cidr('192.168.0.1/24').masked() == cidr('192.168.0.0/24')",
    "cidr('192.168.0.1/24') != cidr('192.168.0.1/24').masked()",
    'self.names.all(ip, !isIP(ip))',
  ],
  quantities: [
    "isQuantity('1.3Gi') && !isQuantity('1,3G') && !isQuantity('200K') && !isQuantity('')",
    "quantity('Mi').asInteger() == 0 && !isQuantity('1e') && !isQuantity(' 1')",
    "quantity('50000000G').isInteger() && quantity('50k').asInteger() == 50000",
    "!quantity('9999999999999999999999999999999999999G').isInteger()",
    "quantity('50k').add(20) == quantity('50020') && quantity('50k').sub(20000) == quantity('30k')",
    "quantity('50k').add(20).sub(quantity('100k')).sub(-50000) == quantity('20')",
    "quantity('50k').sub(20000).asApproximateFloat() == 30000.0 && sign(quantity('-1')) == -1",
    "quantity('200M').compareTo(quantity('0.2G')) == 0",
    "quantity('50M').isLessThan(quantity('50Mi'))",
    "quantity('150Mi').isGreaterThan(quantity('1M'))",
  ],
  versions: [
    "isSemver('1.0.0') && !isSemver('hello') && !isSemver('v1.0') && isSemver('v1.0', true)",
    "semver('01.01.01', true) == semver('1.1.1') && !isSemver('01.1.1')",
    "semver('1.2.3').major() == 1 && semver('1.2.3').minor() == 2 && semver('1.2.3').patch() == 3",
    "semver('1.2.3').compareTo(semver('2.0.0')) == -1 && semver('1.2.3') == semver('1.2.3+build')",
    "semver('1.0.0-alpha').isLessThan(semver('1.0.0-alpha.1'))",
    "semver('1.0.0-alpha.beta').isGreaterThan(semver('1.0.0-alpha.1'))",
    "semver('1.0.0').isGreaterThan(semver('1.0.0-rc.1'))",
  ],
  formats: [
    "!format.dns1123Label().validate('my-label-name').hasValue()",
    "format.dns1123Label().validate('Not One').value()[0].contains('RFC 1123 label')",
    "!format.dns1123Subdomain().validate('apiextensions.k8s.io').hasValue()",
    "format.dns1035Label().validate('1a').hasValue()",
    "!format.dns1123LabelPrefix().validate('my-label-prefix-').hasValue()",
    "!format.qualifiedName().validate('apiextensions.k8s.io/v1beta1').hasValue()",
    "!format.uri().validate('http://example.com').hasValue()",
    "!format.uuid().validate('123e4567-e89b-12d3-a456-426614174000').hasValue()",
    "!format.byte().validate('aGVsbG8=').hasValue() && format.byte().validate('a').hasValue()",
    "!format.date().validate('2021-01-01').hasValue()",
    "format.date().validate('2021-02-30').hasValue()",
    "!format.datetime().validate('2021-01-01T00:00:00Z').hasValue()",
    "format.named('uuid').value().validate('x').hasValue() && !format.named('none').hasValue()",
  ],
  loops: [
    '[1, 2, 3].all(a, (a > 0 || a < -5) && a != 7)',
    '[1, 2, 3].map(a, (a > 1), (a * 2)) == [4, 6] && [1, 2].map(a, a + 1) == [2, 3]',
    "self.names.exists(a, (a + 'x').size() == 2 && (a + 'b') in ['ab'])",
    "self.names.filter(a, (a == 'a')) == ['a']",
  ],
}

const SELF = {
  names: ['a', 'b'],
  ports: [{ number: 80n }, { number: 443n }],
}

for (const [library, rules] of Object.entries(TRUE)) {
  t.test(library, (t) => {
    for (const rule of rules) t.equal(valueOf(rule, SELF), true, rule)
    t.end()
  })
}

t.test('what has no value is an error', (t) => {
  const none = [
    '[].min()',
    "url('../relative')",
    "url('https://a:b:c/')",
    "ip('127.0.0.256')",
    "cidr('192.168.0.0/33')",
    "quantity('200K')",
    "semver('200K')",
    "quantity('500m').asInteger()",
    "ip('::ffff:1.2.3.4')",
    "'%d'.format([])",
    "'a'.charAt(2)",
  ]
  for (const rule of none) t.equal(valueOf(rule), 'error', rule)
  t.end()
})

t.test('what goes through long texts and lists in loops is paid for', (t) => {
  const self = { items: Array.from({ length: 20_000 }, (_, at) => `${at}`), text: 'a'.repeat(1e6) }
  const rules = [
    'self.items.all(a, a in self.items)',
    'self.items.all(a, self.text.size() > 0)',
    'self.items.all(a, self.items.indexOf(a) >= 0)',
    "self.items.all(a, self.text.find('b') == '')",
    'self.items.map(a, false || self.items == self.items, a).size() > 0',
    "self.items.all(a, self.text.contains('b') || true)",
    'lists.range(9000000).size() > 0',
  ]
  for (const rule of rules) {
    const begun = performance.now()
    t.equal(valueOf(rule, self), 'error', rule)
    const took = performance.now() - begun
    t.ok(took < 3000, `${rule}: ${Math.round(took)} ms`)
  }
  t.equal(valueOf('self.items.all(a, a.size() < 10)', self), true, 'the usual is not')
  t.end()
})

/** What a rule says of an object whose fields all are text. */
function saidOf(rule: string, object: JsonObject, form: JsonObject): readonly string[] {
  const rules = { 'x-kubernetes-validations': [{ rule, message: 'it is wrong' }] }
  const schema = { type: 'object', ...form, ...rules }
  return ruleProblems(schema, object, undefined).map(({ message }) => message)
}

const WRONG = 'Invalid value: "object": it is wrong'

t.test('fields that are called as words of the language have names of their own', async (t) => {
  const form = { properties: { namespace: { type: 'string' } } }
  t.same(saidOf("self.__namespace__ == 'a'", { namespace: 'a' }, form), [])
  t.same(saidOf('has(self.__namespace__)', { namespace: 'a' }, form), [])
  t.same(saidOf('has(self.__namespace__)', {}, form), [WRONG])
})

t.test('the keys of a map are what was written', async (t) => {
  const form = { additionalProperties: { type: 'string' } }
  const rule = "self.all(key, key == 'a.b/c-d')"
  t.same(saidOf(rule, { 'a.b/c-d': '' }, form), [])
  t.same(saidOf(rule, { a__dot__b: '' }, form), [WRONG])
})

t.test('a rule that cannot be answered says what it was for', async (t) => {
  const form = { properties: { a: { type: 'string' } } }
  const [said = ''] = saidOf("self.a == 'b'", {}, form)
  t.match(said, /No such key: a evaluating rule: it is wrong$/)
})
