jumpmq.jar contains the following libraries. It omits classes that JumpMQ does not use, and changes none of the others.
Each library remains under its own license; where it offers a choice, JumpMQ uses it under the license that is not the
GPL or LGPL. The source code of each is available at the address given and, under the same coordinates, from Maven
Central. The directory "licenses" holds the license and notice files that the libraries' jars contain, and two that they
lack: Logback's license and Netty's notice (from Netty 4.1.48).

Some libraries embed others, all under the Apache License, Version 2.0: Nimbus JOSE+JWT embeds Gson
(com.google.code.gson:gson) and the JCIP annotations (com.github.stephenc.jcip:jcip-annotations), and Netty embeds JCTools.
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
