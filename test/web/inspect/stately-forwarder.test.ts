import { afterEach, expect, it } from '@jest/globals';
import type { StatelyActorEvent, StatelyInspectionEvent } from '@statelyai/inspect';
import type { ViewRecord } from '../../../src/harness/viewer/view-message.ts';
import { InspectorSession } from '../../../src/web/inspect/session/inspector-session.ts';

const nodes = ['n0', 'n1', 'n2', 'n3', 'n4'];
const definition = JSON.stringify({ id: 'gossip', states: { waiting: {}, telling: {} } });

/** Installs a fake `window` that records the events posted to the inspector popup. */
function installFakeWindow() {
  const posted: StatelyInspectionEvent[] = [];
  const listeners: ((event: object) => void)[] = [];
  Reflect.set(globalThis, 'window', {
    open: () => ({ postMessage: (event: StatelyInspectionEvent) => posted.push(event) }),
    addEventListener: (_: string, listener: (event: object) => void) => listeners.push(listener),
  });
  return {
    /** Simulates the inspector's handshake and returns the events that it receives in response. */
    connect(): StatelyInspectionEvent[] {
      posted.length = 0;
      for (const listener of listeners) listener({ data: { type: '@statelyai.connected' } });
      return [...posted];
    },
    posted,
  };
}

afterEach(() => void Reflect.deleteProperty(globalThis, 'window'));

let at = 0;
const base = (node: string) => ({
  node,
  at: ++at,
  sessionId: `${node}/x:0`,
  rootId: `${node}/x:0`,
});
const createActorRecord = (node: string) =>
  ({ ...base(node), type: '@xstate.actor', chart: 0, snapshot: {} }) as unknown as ViewRecord;
const createSnapshotRecord = (node: string, value: string, type = 'e') =>
  ({
    ...base(node),
    type: '@xstate.snapshot',
    event: { type },
    snapshot: { status: 'active', value },
    transitions: [],
    sent: [],
  }) as unknown as ViewRecord;

/** Returns the session ID, definition, and latest state of each actor that `events` announces. */
const listActors = (events: StatelyInspectionEvent[]) =>
  events
    .filter((event): event is StatelyActorEvent => event.type === '@xstate.actor')
    .map((actor) => {
      const last = events.findLast(({ sessionId }) => sessionId === actor.sessionId);
      return [actor.sessionId, actor.definition, (last as any).snapshot.value];
    });

it('sends the Stately inspector the current state of every actor each time it connects', async () => {
  const window = installFakeWindow();
  const session = new InspectorSession(() => {});
  const sendRecords = async (...records: ViewRecord[]) => {
    session.receive({ type: 'records', records });
    at += 1000; // A later record flushes the reorder buffer.
    session.receive({ type: 'records', records: [createSnapshotRecord('n0', 'waiting')] });
  };
  session.receive({ type: 'begin', run: null, forwardUrl: 'http://127.0.0.1/' });
  session.receive({ type: 'chart', chart: { id: 0, definition, layout: null } });
  await sendRecords(...nodes.map(createActorRecord));
  session.forward();
  for (let n = 0; n < 200; n++)
    await sendRecords(...nodes.map((node) => createSnapshotRecord(node, 'telling')));
  const expectedActors = (value: string) => nodes.map((node) => [`${node}/x:0`, definition, value]);

  await sendRecords(
    ...nodes.map((node) => createSnapshotRecord(node, 'telling', 'while it loads')),
  );

  expect(listActors(window.connect())).toEqual(expectedActors('telling'));
  expect(JSON.stringify(window.posted)).toContain('while it loads');
  expect(window.posted.length).toBeLessThan(1100);

  const firstReplay = window.connect();
  session.forward();
  expect(window.connect()).toEqual(firstReplay);

  window.posted.length = 0;
  await sendRecords(...nodes.map((node) => createSnapshotRecord(node, 'waiting')));
  expect(window.posted.map(({ type }) => type)).toContain('@xstate.snapshot');
  expect(listActors(window.posted)).toEqual([]);

  await sendRecords(...nodes.map((node) => ({ type: 'node.gone', node, at: ++at }) as ViewRecord));
  expect(listActors(window.connect())).toEqual(expectedActors('waiting'));
});
