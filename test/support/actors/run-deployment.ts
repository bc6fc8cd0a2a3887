import type { Renamed } from '../../../src/actors/api/machine-module.ts';
import { ActorHostFixture } from './actor-host-fixture.ts';
import { createVersion, type Deployment, listNames, type Version } from './random-edits.ts';

/**
 * Starts one actor before a deployment and one after it. While the first one waits, deploys the true
 * entry for each name that it reports. Then finishes the work of both.
 *
 * @returns the work that the actors did and should have done, and the entries that they needed
 */
export async function runDeployment({ old, next }: Deployment) {
  const { kind } = old;
  const calls: string[] = [];
  const run = (job: number, { self }: any) => {
    // A timer is identified by its due time, and a promise by its session ID.
    const token = { after: `${self.id} at ${fixture.now}`, entry: self.id }[kind as string];
    calls.push(`job${job} for ${token ?? self.sessionId}`);
    return kind === 'after' ? Promise.resolve() : new Promise(() => {});
  };
  const fixture: ActorHostFixture = new ActorHostFixture(createVersion(old, run));
  const start = async (id: string, { elements }: Version) => {
    calls.length = 0;
    await fixture.start(id);
    if (kind !== 'after') return [...calls];
    return elements.map(({ job, delay }) => `job${job} for ${id} at ${delay * 1000}`);
  };
  const deploy = async (renamed: Renamed) => {
    calls.length = 0;
    fixture.module = { renamed: { ...renamed } };
    fixture.restart();
    await fixture.pass(0);
    return fixture.view('before').waits;
  };
  const findSuccessor = (job?: number) => next.elements.find((element) => element.job === job);

  const started = await start('before', old);
  fixture.machine = createVersion(next, run);
  const renamed: Renamed = {};
  let waits = await deploy(renamed);
  const startedSince = await start('since', next);
  while (waits) {
    const [, name = ''] = /renamed = \{ '(.+?)'/.exec(waits) ?? [];
    const element = old.elements.find((other) => listNames(other, old).includes(name));
    if (!element || name in renamed) throw new Error(`No entry unblocks the actor: ${waits}`);
    const successor = findSuccessor(element.job);
    renamed[name] = successor ? (listNames(successor, next)[0] as string) : null;
    waits = await deploy(renamed);
  }
  // The store removes unused versions at a restart, which must not change what the entries mean.
  await deploy(renamed);
  if (kind === 'after') for (let second = 0; second < 10; second++) await fixture.pass(1000);

  // Named code needs no match, so it also continues if only its use was removed.
  const remains = ({ job, style }: Version['elements'][number]) =>
    findSuccessor(job) || (style === 'named' && (kind === 'entry' || kind === 'spawn'));
  const continued = old.elements
    .filter(remains)
    .flatMap(({ job }) => started.filter((call) => call.startsWith(`job${job} `)));
  return {
    actual: calls.toSorted(),
    expected: [...continued, ...startedSince].toSorted(),
    renamed,
  };
}
