package io.jumpmq.testing;

import io.jumpmq.broker.queue.MessageQueue;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.HashSet;
import java.util.Set;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Label;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/**
 * Loads its own copy of the project's classes, in which the main classes of one package count their <i>steps</i>: each
 * entry into a
 * method, and each backward jump. Unlike a time, that count is the same on every run. Loops inside the JDK count only as far
 * as they call counted code.
 */
public final class StepCounter extends ClassLoader {
    /** The count. Only the copy of this class that a {@link StepCounter} has loaded counts anything. Not thread-safe. */
    public static final class Steps {
        private static long taken;

        private Steps() {}

        /** The instrumented classes call it. */
        public static void take() {
            taken++;
        }

        /** The steps that the call takes. */
        public static long of(Runnable call) {
            long before = taken;
            call.run();
            return taken - before;
        }
    }

    /** How the addresses of the counted classes begin. The tests have the same package, but another directory. */
    private final String countedPrefix;

    /** Counts in a package of this module, and in the packages below it. */
    public StepCounter(String packageName) {
        super(StepCounter.class.getClassLoader());
        String known = MessageQueue.class.getName();
        countedPrefix =
                addressOf(known).toString().replace(known.replace('.', '/') + ".class", packageName.replace('.', '/'));
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.jumpmq.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        URL address = addressOf(name);
        if (address == null) {
            throw new ClassNotFoundException(name);
        }
        try (InputStream in = address.openStream()) {
            byte[] code =
                    address.toString().startsWith(countedPrefix) ? counting(in.readAllBytes()) : in.readAllBytes();
            return defineClass(name, code, 0, code.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private URL addressOf(String className) {
        return getParent().getResource(className.replace('.', '/') + ".class");
    }

    /** The added calls leave the operand stack as it is, so the class's stack sizes and frames stay valid. */
    private static byte[] counting(byte[] code) {
        ClassWriter writer = new ClassWriter(0);
        ClassVisitor visitor = new ClassVisitor(Opcodes.ASM9, writer) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
                return new CountingMethod(super.visitMethod(access, name, type, signature, thrown));
            }
        };
        new ClassReader(code).accept(visitor, 0);
        return writer.toByteArray();
    }

    private static final class CountingMethod extends MethodVisitor {
        private final Set<Label> passed = new HashSet<>();

        CountingMethod(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitCode() {
            super.visitCode();
            countStep();
        }

        @Override
        public void visitLabel(Label label) {
            passed.add(label);
            super.visitLabel(label);
        }

        @Override
        public void visitJumpInsn(int opcode, Label target) {
            if (passed.contains(target)) {
                countStep();
            }
            super.visitJumpInsn(opcode, target);
        }

        private void countStep() {
            super.visitMethodInsn(Opcodes.INVOKESTATIC, Type.getInternalName(Steps.class), "take", "()V", false);
        }
    }
}
