<script lang="ts">
  // The API's description, read from the server that serves it.
  import Article from '../parts/display/Article.svelte';
  import Copy from '../parts/controls/Copy.svelte';
  import Marked from '../parts/display/Marked.svelte';
  import Shown from '../parts/display/Shown.svelte';
  import { with_base } from '../lib/access/base.ts';
  import { GET } from '../lib/api.ts';
  import { resource } from '../lib/resource.svelte.ts';
  import { session } from '../lib/session.svelte.ts';

  interface Operation { operationId: string; summary: string; description?: string; tags?: string[]; security?: object[] }
  interface Description { info: { description: string }; tags: { name: string; description: string }[]; paths: Record<string, Record<string, Operation>> }
  const description = resource((signal) => GET('/openapi.json', { signal }) as unknown as Promise<{ data?: Description; response: Response }>);
  const methods = ['get', 'post', 'put', 'patch', 'delete'];
  const of_tag = (all: Description, tag: string) => Object.entries(all.paths).flatMap(([path, operations]) => methods.filter((method) => operations[method]?.tags?.includes(tag)).map((method) => ({ path, method, operation: operations[method]! })));
  const needs = (operation: Operation) => (operation.security?.some((one) => Object.keys(one).length === 0) ? '' : 'session' in (operation.security?.[0] ?? {}) ? 'requires authentication' : '');
  // The address of `muster view` has its key, which other users could read in curl's arguments.
  const example = session.is_local ? `echo url=${location.origin}${with_base('/api/v1/jobs')} | curl -s -K -` : `curl -s ${location.origin}${with_base('/api/v1/pool')}`;
</script>

<Article title="API">
  <p>The website gets all its data from this API. {#if session.is_local}Here it needs no token, because the key is in the address. It lacks the paths for accounts, machines and submitting.{:else}An API token can do everything that you can do here, except for the actions on the Account and Operator pages. Create one under <a href="/account/tokens">Account › API tokens</a> and send it as <code>Authorization: Bearer muster_…</code>.{/if}</p>
  <p class="row"><code>{example}</code><Copy text={example} what="the command" /></p>
  <p><a href="/api/v1/openapi.json" download>openapi.json</a> (OpenAPI 3.1) describes every field, unit and error.</p>
  <Shown of={description} what="The API description" bars={8}>
    {#snippet children(data)}
      <p class="second"><Marked text={data.info.description} /></p>
      {#each data.tags as tag (tag.name)}
        <h2>{tag.description}</h2>
        <ul class="plain-list operations">
          {#each of_tag(data, tag.name) as one (one.operation.operationId)}
            <li>
              <span class="mono"><span class="method">{one.method.toUpperCase()}</span> {one.path}</span>
              <span>{one.operation.summary}{#if needs(one.operation) !== ''}{' '}<span class="third">({needs(one.operation)})</span>{/if}</span>
              {#if one.operation.description}<span class="second small-text"><Marked text={one.operation.description} /></span>{/if}
            </li>
          {/each}
        </ul>
      {/each}
    {/snippet}
  </Shown>
</Article>

<style>
  .operations { padding: 0 !important; gap: 0.75rem !important }
  li { display: flex; flex-direction: column }
  .method { display: inline-block; min-width: 3.5rem; font-weight: 600 }
</style>
