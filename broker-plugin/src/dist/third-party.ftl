jumpmq.jar contains the following libraries, unmodified. Each remains under its own license; where a library offers a
choice, JumpMQ uses it under the license that is not the GPL or LGPL. The source code of each is available at the address
given and, under the same coordinates, from Maven Central. The directory "licenses" holds the license and notice files
that the libraries' jars contain.
<#list dependencyMap as entry>
<#assign library = entry.getKey()/>

${library.name!library.artifactId} (${library.groupId}:${library.artifactId}:${library.version})
<#if library.url??>
  ${library.url}
</#if>
<#list library.licenses as license>
  License: ${license.name!}<#if license.url??>, ${license.url}</#if>
</#list>
</#list>
