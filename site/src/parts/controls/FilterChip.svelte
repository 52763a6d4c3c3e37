<script lang="ts">
  // A filter that another part of the page has set. `href` is the list without it.
  let { text, href }: { text: string; href: string } = $props();
</script>

<a class="button" {href} data-changes="list" title="Remove this filter"><span class="visually-hidden">Remove the filter:</span>{text}<span aria-hidden="true">✕</span></a>

<style>
  a { min-height: 2rem; border-color: var(--link); background: var(--selected); font-size: var(--size-13); font-weight: 600; white-space: normal }
</style>
