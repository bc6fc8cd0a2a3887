import { useState } from 'preact/hooks';
import { useKeyboardShortcuts } from '../shared/use-keyboard-shortcuts.ts';
import { type ChartsByMachineId, NodePanel } from './panels/node-panel.tsx';
import type { Scenario } from './scenario-progress.ts';
import { AutoplayControls, useAutoplay } from './autoplay.tsx';
import { getStageLegend } from './stage-legend.ts';
import { SlideExporter } from './slide-exporter.tsx';
import { Stage } from './stage.tsx';
import { StepList } from './panels/step-list.tsx';
import { MessageTimeline } from './panels/message-timeline.tsx';
import { type PlayerConfig, type Player, usePlayer } from './use-player.ts';
import { InFlightList } from './panels/in-flight-list.tsx';
import { encodeBranches } from '../../harness/player/branches.ts';
import { generateScenarioTest } from '../../harness/player/generate-test.ts';
import { parseStep } from '../../harness/stepper/step.ts';
import { ClusterLegend } from '../shared/ring/cluster-legend.tsx';
import { CopyButton } from '../shared/copy-button.tsx';

/** Renders the full player, in which the user controls message delivery and faults step by step. */
export function PlayPage({
  config,
  charts,
}: {
  config: PlayerConfig;
  charts: ChartsByMachineId | undefined;
}) {
  const player = usePlayer(config);
  const { file, scenarios, scenario, request, isEnd, sentence } = player;
  const { frame, branches, problem, hasNext, predictedFailure } = player;
  const [isLarge, setIsLarge] = useState(false);
  const [openNodeId, setOpenNodeId] = useState<string>();
  const toggleNode = (id: string) => setOpenNodeId(id === openNodeId ? undefined : id);
  const [hasTimeline, setHasTimeline] = useState(false);
  const [slide, setSlide] = useState<{ name: string; format: 'png' | 'svg' }>();
  const { at } = branches;
  const notice = scenario?.isFailure && scenario.captions?.[0];
  const stepBack = () => player.goTo(at - 1);
  const save = (format: 'png' | 'svg') => {
    const scenarioPrefix = at <= (scenario?.choices.length ?? 0) ? `${scenario?.name} ` : '';
    const name = `${file.replace(/\.\w+$/, '')} ${scenarioPrefix}${at}`;
    setSlide({ name: name.replaceAll(' ', '-'), format });
  };
  const autoplay = useAutoplay(player);
  useKeyboardShortcuts({
    ArrowRight: player.next,
    ArrowLeft: stepBack,
    ' ': autoplay.toggle,
    a: () => player.choose('deliver'),
    t: () => setHasTimeline(!hasTimeline),
    l: () => setIsLarge(!isLarge),
    p: () => save('png'),
    ...Object.fromEntries(frame.nodes.map(({ id }, index) => [index, () => toggleNode(id)])),
    Escape: () => setOpenNodeId(undefined),
    '/': () => document.getElementById('command')?.focus(),
  });

  return (
    <div class={isLarge ? 'player large' : 'player'}>
      <header>
        <h1>{file}</h1>
        <select
          aria-label="Start a scenario"
          value=""
          onChange={({ currentTarget }) => {
            const { choices } = scenarios[Number(currentTarget.value)] as Scenario;
            void player.startRun(choices);
            currentTarget.value = '';
            currentTarget.blur(); // returns keyboard shortcuts to the player
          }}
        >
          <option value="">Scenario…</option>
          {scenarios.map(({ name }, index) => (
            <option key={name} value={index}>
              {name}
            </option>
          ))}
        </select>
        <button
          type="button"
          aria-pressed={hasTimeline}
          onClick={() => setHasTimeline(!hasTimeline)}
        >
          Timeline <kbd>t</kbd>
        </button>
        <button type="button" aria-pressed={isLarge} onClick={() => setIsLarge(!isLarge)}>
          Large <kbd>l</kbd>
        </button>
        <button type="button" title="Save the diagram as a PNG image" onClick={() => save('png')}>
          Save PNG <kbd>p</kbd>
        </button>
        <button
          type="button"
          title="Save the diagram as an editable SVG image"
          onClick={() => save('svg')}
        >
          Save SVG
        </button>
      </header>
      <main>
        <ClusterLegend entries={getStageLegend(frame)} />
        <Stage player={player} isLarge={isLarge} onFocus={charts && setOpenNodeId} />
        {slide && <SlideExporter {...slide} player={player} onSaved={() => setSlide(undefined)} />}
        {charts && openNodeId !== undefined && frame.nodes.some(({ id }) => id === openNodeId) && (
          <NodePanel
            key={openNodeId}
            id={openNodeId}
            player={player}
            charts={charts}
            onClose={() => setOpenNodeId(undefined)}
          />
        )}
        {hasTimeline && <MessageTimeline player={player} />}
        <p
          class="sentence"
          role="status"
          data-verb={parseStep(frame.choice).verb}
          data-has-caption={player.caption !== undefined}
          data-scenario-end={isEnd}
        >
          {sentence}
          {at === 1 && !hasNext && ' Click a node to send it a request.'}
          {player.isSeekingFailure && ' Looking for the step that causes the failure…'}
          {isEnd &&
            !player.isSeekingFailure &&
            ' End of the scenario. You can continue with your own steps.'}
        </p>
        <p class="problem" role="alert">
          {problem ?? frame.problem ?? predictedFailure?.text}
        </p>
        <div class="buttons controls" role="group" aria-label="Playback controls">
          <button type="button" disabled={at === 1} onClick={stepBack}>
            Back <kbd>←</kbd>
          </button>
          <button type="button" class="main" disabled={!hasNext} onClick={player.next}>
            {request ?? 'Next'} <kbd>→</kbd>
          </button>
          <AutoplayControls running={autoplay} player={player} />
          <button
            type="button"
            disabled={frame.waiting.length === 0}
            onClick={() => player.choose('deliver')}
          >
            Deliver all <kbd>a</kbd>
          </button>
        </div>
      </main>
      <aside>
        <CommandInput player={player} />
        {at > 1 && notice && <p class="node-warning">{notice}</p>}
        {frame.warnings.map((text) => (
          <p key={text} class="node-warning">
            Warning: {text}
          </p>
        ))}
        <InFlightList player={player} />
        <StepList player={player} />
        <CopyRunButtons player={player} />
      </aside>
    </div>
  );
}

/** Renders a text field for typing a scenario step. */
function CommandInput({ player }: { player: Player }) {
  const [text, setText] = useState('');
  return (
    <form
      class="command"
      onSubmit={(event) => {
        event.preventDefault();
        if (text.trim() === '') return;
        const restoreText = () => setText((newText) => newText || text);
        if (player.choose(text.trim(), restoreText)) setText('');
      }}
    >
      <label for="command">
        Type a step <kbd>/</kbd>
      </label>
      <input
        id="command"
        value={text}
        autocomplete="off"
        spellcheck={false}
        placeholder="cut n0 n1, pass n2 400, heal …"
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
    </form>
  );
}

/** Renders buttons that copy the run as a link, a script, or a test. */
function CopyRunButtons({ player }: { player: Player }) {
  const { subject, workload, branches } = player;
  const { choices, at } = branches;
  const executedSteps = choices.slice(0, at);
  const hasView = subject?.view !== undefined;
  const test = { ...player, workload: workload.module ?? workload.name, hasView };
  return (
    <section aria-labelledby="copies">
      <h2 id="copies">Copy this run</h2>
      <div class="buttons">
        <CopyButton
          label="Link"
          text={`${location.href.split('#')[0]}#${encodeBranches(branches)}`}
        />
        <CopyButton label="Script" text={`${executedSteps.join('\n')}\n`} />
        {subject && (
          <>
            <CopyButton
              label="Jest test"
              text={generateScenarioTest(test, executedSteps, '@jest/globals')}
            />
            <CopyButton
              label="Vitest test"
              text={generateScenarioTest(test, executedSteps, 'vitest')}
            />
          </>
        )}
      </div>
    </section>
  );
}
