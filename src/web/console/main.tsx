import { render } from 'preact';
import type { ConsoleData } from '../../actors/http/console-data.ts';
import { addStyles } from '../shared/add-styles.ts';
import contextStyle from '../shared/context/context.css';
import recordsStyle from '../inspect/records/records.css';
import { statechartStyle } from '../shared/statechart/style.ts';
import consoleStyle from './console.css';
import { useEffect } from 'preact/hooks';
import { ActorPage } from './pages/actor-page.tsx';
import { ActorOverview } from './pages/actor-overview.tsx';
import { ActorSearch } from './components/actor-search.tsx';
import { reloadOnNewMachineVersion } from './data/api.ts';
import { useRoute } from './use-route.ts';
import { useBulkRetry } from './data/use-bulk-retry.ts';

addStyles(statechartStyle, contextStyle, recordsStyle, consoleStyle);

const consoleData: ConsoleData = JSON.parse(
  document.getElementById('console-data')?.textContent ?? '',
);
const root = document.getElementById('console') as HTMLElement;
root.replaceChildren();
render(<Console data={consoleData} />, root);

/** Renders the console: an overview of a machine's actors, or the actor selected in the URL. */
function Console({ data }: { data: ConsoleData }) {
  const [route, navigate] = useRoute();
  const { id, at } = route;
  const retrying = useBulkRetry(data.name); // lives here so that a retry survives navigation
  useEffect(reloadOnNewMachineVersion, []);
  return (
    <>
      <header class="site">
        <a href="?" aria-current={Object.keys(route).length === 0 ? 'page' : undefined}>
          <b>maelstate</b> {data.name}
        </a>
        <ActorSearch data={data} route={route} onSearch={navigate} />
      </header>
      <main>
        {id === undefined ? (
          <ActorOverview data={data} route={route} onNavigate={navigate} retrying={retrying} />
        ) : (
          <ActorPage
            key={id}
            data={data}
            id={id}
            at={at}
            onSelectVersion={(version) => navigate({ id, ...(version && { at: version }) }, true)}
          />
        )}
      </main>
    </>
  );
}
